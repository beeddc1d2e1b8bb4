using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Store;

/// <summary>The metadata <c>detected_level</c>, which Loki stores. Here it is found out when a query asks for
/// it.</summary>
internal static class DetectedLevel
{
    public const string Name = LineLevels.Detected;

    public static string Of(LabelSet stream, IReadOnlyList<Label> metadata, ReadOnlySpan<byte> line)
    {
        foreach (var (name, value) in metadata)
            if (value.Length > 0 && LineLevels.IsField(name)) return LineLevels.NameOf(LineLevels.Parse(value));
        return LineLevels.NameOf(LineLevels.OfStream(stream) ?? LineLevels.OfText(line));
    }
}
