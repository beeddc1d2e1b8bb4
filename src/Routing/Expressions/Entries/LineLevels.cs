using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;

namespace Weir.Routing.Expressions.Entries;

/// <summary>How severe a line is. The numbers are stored: add new ones at the end.</summary>
internal enum LineLevel : byte { Unknown, Trace, Debug, Info, Warn, Error, Critical, Fatal }

/// <summary>Determines the level of a line: from its metadata, else from its labels, else from its text, as
/// <see cref="LineShape"/> reads it. Prefers Unknown to a wrong guess. Allocates nothing.</summary>
/// <remarks>The store's index depends on how levels are detected, so a change needs a new version of the store's
/// summary format.</remarks>
internal static class LineLevels
{
    /// <summary>The name of the structured metadata in which Loki stores the level.</summary>
    public const string Detected = "detected_level";

    public const int Count = (int)LineLevel.Fatal + 1;

    /// <summary>Only this many characters of a value are read. No level has a longer name.</summary>
    private const int ValueLengthMax = 16;

    private static readonly string[] Names =
        ["unknown", "trace", "debug", "info", "warn", "error", "critical", "fatal"];

    private static readonly string[] Fields = ["level", "severity", "lvl", "severity_text", "severitytext", Detected];

    public static string NameOf(LineLevel level) => Names[(int)level];

    /// <summary>Whether a label or metadata with this name holds the level.</summary>
    public static bool IsField(string name)
    {
        foreach (var field in Fields)
            if (name.Equals(field, StringComparison.OrdinalIgnoreCase)) return true;
        return false;
    }

    /// <param name="ofStream">The result of <see cref="OfStream"/>, which the caller computes once per stream.</param>
    /// <param name="metadata">The line's structured metadata, encoded for <see cref="MetadataReader"/>.</param>
    /// <param name="line">A line, or a joined entry.</param>
    public static LineLevel Of(LineLevel? ofStream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line) =>
        OfMetadata(metadata) ?? ofStream ?? OfText(line);

    /// <returns>Null if the metadata has no level field.</returns>
    public static LineLevel? OfMetadata(ReadOnlySpan<byte> metadata)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
            if (!pairs.Value.IsEmpty && IsField(pairs.Name)) return LevelNames.OfValue(pairs.Value);
        return null;
    }

    /// <returns>Null if the stream has no level label.</returns>
    public static LineLevel? OfStream(LabelSet stream)
    {
        foreach (var (name, value) in stream.Labels)
            if (IsField(name)) return OfValue(value);
        return null;
    }

    /// <summary>The level that the value of a label or of metadata names, in any logger's spelling.</summary>
    public static LineLevel OfValue(string value) => LevelNames.OfValue(Narrow(value, stackalloc byte[ValueLengthMax]));

    /// <summary>Parses the name of a level from a user's filter or from another node's answer.</summary>
    public static LineLevel Parse(string name) => LevelNames.OfBeginning(Narrow(name, stackalloc byte[ValueLengthMax]));

    /// <param name="text">A line, or a joined entry.</param>
    public static LineLevel OfText(ReadOnlySpan<byte> text)
    {
        var joiner = default(EntryJoiner);
        var length = text.IndexOf((byte)'\n');
        if (length >= 0 && !LineShape.IsJson(text))
        {
            joiner.Add(text[..length]);
            if (joiner.Level >= LineLevel.Warn) return joiner.Level;
            joiner = default;
        }

        joiner.Add(text);
        return joiner.Level;
    }

    /// <returns>The start of the text, as ASCII.</returns>
    private static ReadOnlySpan<byte> Narrow(string text, Span<byte> buffer) =>
        buffer[..Encoding.ASCII.GetBytes(text.AsSpan(0, Math.Min(text.Length, buffer.Length)), buffer)];

    private static bool IsField(ReadOnlySpan<byte> name)
    {
        foreach (var field in Fields)
            if (name.Length == field.Length && Ascii.EqualsIgnoreCase(name, field)) return true;
        return false;
    }
}
