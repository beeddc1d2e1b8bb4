using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Deliver.Store;

/// <summary>The metadata <c>detected_level</c>. Loki stores it, while the embedded store computes it when a query asks
/// for it.</summary>
internal static class DetectedLevel
{
    public const string Name = LineLevels.Detected;

    public static string Of(LabelSet stream, IReadOnlyList<Label> metadata, ReadOnlySpan<byte> line) =>
        LineLevels.NameOf(FindStated(stream, metadata) ?? LineLevels.OfText(line));

    /// <returns>Null when neither metadata nor a label states the level.</returns>
    public static LineLevel? FindStated(LabelSet stream, IReadOnlyList<Label> metadata)
    {
        foreach (var (name, value) in metadata)
            if (value.Length > 0 && LineLevels.IsField(name)) return LineLevels.OfValue(value);
        return LineLevels.OfStream(stream);
    }
}
