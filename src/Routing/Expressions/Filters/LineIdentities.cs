using Weir.Protocol.Batches;
using Weir.Protocol.Collections;

namespace Weir.Routing.Expressions.Filters;

/// <summary>The fields of the API that say where a line is from.</summary>
internal sealed record LineIdentity(string DisplayName, string? Scope, string? Pod, string? File, string? Host);

/// <summary>Computes the <see cref="LineIdentity"/> of the lines of one answer, once for each stream and pod. Runs on
/// the node that merges the answers. Not thread-safe.</summary>
internal sealed class LineIdentities
{
    /// <summary>The cache is cleared when it reaches this size, because a tail can run for weeks.</summary>
    private const int KnownMax = 10_000;

    private readonly LabelSets _labelSets = new();
    private readonly Dictionary<(LabelSet Stream, string Pod), LineIdentity> _known = [];

    public LineIdentity Get(IReadOnlyDictionary<string, string> labels, string metadataPod) =>
        Get(_labelSets.Of(labels), metadataPod);

    /// <param name="metadataPod">"" if the line's metadata has no pod.</param>
    public LineIdentity Get(LabelSet stream, string metadataPod)
    {
        if (_known.TryGetValue((stream, metadataPod), out var known)) return known;
        _known.MakeRoom(KnownMax);
        var pod = stream.TryGet(PodLabels.Pod, out var labelled) ? labelled : metadataPod;
        var service = ServiceIdentity.Read(stream, pod);
        var file = StreamOrigin.FindFileOfJob(stream);
        return _known[(stream, metadataPod)] = new LineIdentity(
            service.Name, OmitEmpty(service.Scope), PodLabels.FindNamespace(stream) is null ? null : OmitEmpty(pod),
            file, file is null ? null : OmitEmpty(StreamOrigin.GetHost(stream)));
    }

    private static string? OmitEmpty(string text) => text.Length > 0 ? text : null;
}
