using Weir.Protocol.Batches;

namespace Weir.Routing.Expressions.Filters;

/// <summary>The fields of the API that say where a line is from.</summary>
internal sealed record LineIdentity(string DisplayName, string? Scope, string? Pod, string? File, string? Host);

/// <summary>Identifies the lines of one answer, once for each stream and pod. It runs on the node that merges them, so
/// the lines of older nodes get the same names. Not thread-safe.</summary>
internal sealed class LineIdentities
{
    /// <summary>A tail can run for weeks, so the identities are forgotten at this number.</summary>
    private const int KnownMax = 10_000;

    private readonly LabelSets _labelSets = new();
    private readonly Dictionary<(LabelSet Stream, string Pod), LineIdentity> _known = [];

    public LineIdentity Get(IReadOnlyDictionary<string, string> labels, string metadataPod) =>
        Get(_labelSets.Of(labels), metadataPod);

    /// <param name="metadataPod">"" if the line's metadata has no pod.</param>
    public LineIdentity Get(LabelSet stream, string metadataPod)
    {
        if (_known.TryGetValue((stream, metadataPod), out var known)) return known;
        if (_known.Count >= KnownMax) _known.Clear();
        var pod = stream.TryGet(PodLabels.Pod, out var labelled) ? labelled : metadataPod;
        var service = ServiceIdentity.Read(stream, pod);
        var file = StreamOrigin.FindFileOfJob(stream);
        return _known[(stream, metadataPod)] = new LineIdentity(
            service.Name, OmitEmpty(service.Scope), PodLabels.FindNamespace(stream) is null ? null : OmitEmpty(pod),
            file, file is null ? null : OmitEmpty(StreamOrigin.GetHost(stream)));
    }

    private static string? OmitEmpty(string text) => text.Length > 0 ? text : null;
}
