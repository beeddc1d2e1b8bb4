using System.Globalization;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Keys of positions: <c>path@slot@sequence</c>.</summary>
/// <remarks>Each generation of a path, that is, its current file and each rotated one, has its own position, so that an
/// old file can be finished while the new one is read. The sequence number orders the generations. Labels are not part
/// of the key, so changing a label does not cause a file to be read again.</remarks>
/// <seealso href="docs/formats/file-positions.md"/>
internal static class FileKeys
{
    /// <param name="slot">Distinguishes several tails of one path that have different labels. Usually 0.</param>
    public static SourceKey Of(string component, string path, int slot, long sequence) =>
        new(component, string.Create(CultureInfo.InvariantCulture, $"{ReaderOf(path, slot)}@{sequence}"));

    /// <summary>Returns the key prefix that all generations of a path share.</summary>
    public static string ReaderOf(string path, int slot) =>
        string.Create(CultureInfo.InvariantCulture, $"{path}@{slot}");

    /// <returns>An empty path if the position is not a file's.</returns>
    public static (string Path, int Slot) GetReader(SourcePosition position) =>
        TryParse(position.Source.Key, out var path, out var slot, out _) ? (path, slot) : ("", 0);

    /// <summary>Groups the positions of some paths. It allocates nothing for those of other paths, which can be tens of
    /// thousands.</summary>
    public static ILookup<(string Path, int Slot), SourcePosition> Group(
        IReadOnlyList<SourcePosition> positions, IEnumerable<string> paths)
    {
        var wanted = paths.ToHashSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
        return positions.Where(IsWanted).ToLookup(GetReader);

        bool IsWanted(SourcePosition position)
        {
            var key = position.Source.Key.AsSpan();
            var end = key[..Math.Max(0, key.LastIndexOf('@'))].LastIndexOf('@');
            return end >= 0 && wanted.Contains(key[..end]);
        }
    }

    /// <summary>Parses a key from its end, because a path may contain any character.</summary>
    public static bool TryParse(string key, out string path, out int slot, out long sequence)
    {
        path = "";
        slot = 0;
        sequence = 0;
        var second = key.LastIndexOf('@');
        var first = second > 0 ? key.LastIndexOf('@', second - 1) : -1;
        if (first < 0) return false;
        var (digits, invariant) = (NumberStyles.None, CultureInfo.InvariantCulture);
        if (!int.TryParse(key.AsSpan(first + 1, second - first - 1), digits, invariant, out slot)
            || !long.TryParse(key.AsSpan(second + 1), digits, invariant, out sequence)) return false;
        path = key[..first];
        return true;
    }
}
