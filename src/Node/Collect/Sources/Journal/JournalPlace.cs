using System.Globalization;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>A read position in a journal. It is stored as the context of a position whose offset is
/// <see cref="Index"/>.</summary>
/// <remarks>A cursor only identifies an entry. The index counts entries, so that stages which hold lines can move the
/// position back: an offset that is three less resumes three entries before the cursor.</remarks>
/// <param name="Index">Entries read since this journal was first read.</param>
/// <param name="Given">The last timestamp assigned to a line, in Unix nanoseconds, or 0 if there is none.</param>
/// <param name="Cursor">The last entry that was read, in systemd's own form.</param>
/// <param name="Matches">The <c>matches</c> argument at the time. With different matches, the cursor's entry may be
/// filtered out.</param>
internal sealed record JournalPlace(long Index, long Given, string Cursor, string Matches)
{
    private const string Version = "1";

    /// <summary>The boot of the last entry.</summary>
    public string Boot => Part(Cursor, "b=").ToString();

    /// <summary>The journal sequence id from the cursor, which matches <see cref="JournalFile.SequenceId"/>.</summary>
    public string SequenceId => Part(Cursor, "s=").ToString();

    /// <summary>The sequence number of the last entry, or 0 if unknown.</summary>
    public long Number => long.TryParse(
        Part(Cursor, "i="), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>When the last entry was stored, in microseconds since the Unix epoch, or 0 if unknown.</summary>
    public long StoredAt => ReadTime(Cursor);

    /// <inheritdoc cref="StoredAt"/>
    public static long ReadTime(string cursor) => long.TryParse(
        Part(cursor, "t="), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var time) ? time : 0;

    public SourcePosition ToPosition(SourceKey source) => new(source, Index, string.Create(
        CultureInfo.InvariantCulture, $"{Version} {Index} {Given} {Cursor} {Matches}"));

    /// <returns>False if the context is not in Weir's format.</returns>
    public static bool TryParse(string context, out JournalPlace place)
    {
        var fields = context.Split(' ', 5);
        if (fields is [Version, var index, var given, { Length: > 0 } cursor, var matches]
            && long.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var entries)
            && long.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var timestamp))
        {
            place = new JournalPlace(entries, timestamp, cursor, matches);
            return true;
        }

        place = new JournalPlace(0, 0, "", "");
        return false;
    }

    /// <summary>How many entries were stored between those of two cursors.</summary>
    /// <returns>Null if the count is unknown, because the cursors belong to different sequences or are not in ascending
    /// order.</returns>
    public static long? EntriesBetween(string before, string after)
    {
        var writer = Part(before, "s=");
        if (writer.IsEmpty || !writer.SequenceEqual(Part(after, "s="))) return null;
        var isNumbered = long.TryParse(
            Part(before, "i="), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var from);
        isNumbered &= long.TryParse(
            Part(after, "i="), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var to);
        return isNumbered && to > from ? to - from - 1 : null;
    }

    /// <summary>Whether two cursors refer to the same entry. A flush copies the volatile journal into the persistent
    /// one, and renumbers its entries.</summary>
    public static bool IsCopy(string cursor, string original) => Array.TrueForAll(
        ["b=", "m=", "t=", "x="], mark => Part(cursor, mark).SequenceEqual(Part(original, mark)));

    /// <summary>Whether two entries have the same timestamp, and libsystemd sorts the first after the other. It orders
    /// such entries of different hosts by their hashes.</summary>
    public static bool IsTiedAfter(string cursor, string other) =>
        ReadTime(cursor) == ReadTime(other) && ReadHash(cursor) > ReadHash(other);

    private static ulong ReadHash(string cursor) => ulong.TryParse(
        Part(cursor, "x="), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash) ? hash : 0;

    private static ReadOnlySpan<char> Part(string cursor, string mark)
    {
        foreach (var range in cursor.AsSpan().Split(';'))
        {
            var part = cursor.AsSpan()[range];
            if (part.StartsWith(mark, StringComparison.Ordinal)) return part[mark.Length..];
        }

        return default;
    }
}
