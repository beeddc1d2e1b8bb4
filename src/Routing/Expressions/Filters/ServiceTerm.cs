using System.Collections.Concurrent;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Tests <c>service=</c> in a search or a tail. It accepts every name that Weir prints or has printed for a
/// line's service, alone or as SCOPE/NAME. Thread-safe.</summary>
/// <param name="value">The right side of the term, as it was written.</param>
internal sealed class ServiceTerm(FieldCondition condition, string value)
{
    /// <summary>Each cache is cleared when it reaches this size, because a tail can run for weeks.</summary>
    private const int AnswersMax = 10_000;

    private readonly ConcurrentDictionary<LabelSet, bool?> _streams = new();
    private readonly ConcurrentDictionary<(LabelSet Stream, ulong Pod), bool> _pods = new();

    // The index of the slash in SCOPE/NAME, or -1. Scopes are compared only if there is a slash, so that service=shop*
    // does not select the whole project shop.
    private readonly int _slash = value.IndexOf('/');

    /// <summary>Text that the name of every matching pod contains; null for a pattern.</summary>
    public string? Required => condition.Exact?[(_slash + 1)..];

    /// <summary>The scope of an exact SCOPE/NAME; otherwise null.</summary>
    private string? WantedScope => _slash < 0 ? null : condition.Exact?[.._slash];

    /// <returns>Whether the stream's service matches. Null if the result depends on the pod in each line's
    /// metadata.</returns>
    public bool? Accepts(LabelSet stream)
    {
        if (_streams.TryGetValue(stream, out var known)) return known;
        if (_streams.Count >= AnswersMax) _streams.Clear();
        return _streams[stream] = Decide(stream);
    }

    /// <summary>Tests the pod of one line, in a stream for which <see cref="Accepts"/> returned null. Allocates only
    /// for a new pod.</summary>
    public bool AcceptsPod(LabelSet stream, ReadOnlySpan<byte> pod)
    {
        var key = (stream, TableHash.Of(pod, 0));
        if (_pods.TryGetValue(key, out var known)) return known;
        if (_pods.Count >= AnswersMax) _pods.Clear();
        return _pods[key] = AcceptsAny(stream, ListPodNames(stream, Encoding.UTF8.GetString(pod)));
    }

    private static string?[] ListPodNames(LabelSet stream, string pod) =>
        [ServiceIdentity.FindWorkload(stream, pod), PodNames.GetWorkload(pod), PodNames.GetFormerWorkload(pod)];

    private static string? FindLabel(LabelSet stream, string name) => stream.TryGet(name, out var found) ? found : null;

    private bool? Decide(LabelSet stream)
    {
        string?[] names =
        [
            FindLabel(stream, "service"), ServiceName.Of(stream), FindLabel(stream, "unit"),
            ServiceName.FindSwarmService(stream),
        ];
        if (AcceptsAny(stream, names)) return true;

        var space = PodLabels.FindNamespace(stream);
        if (space is null) return MayBeOfComposeService(stream);
        if (stream.TryGet(PodLabels.Pod, out var pod)) return AcceptsAny(stream, ListPodNames(stream, pod));
        return WantedScope is null || WantedScope == space ? null : false;
    }

    private bool AcceptsAny(LabelSet stream, string?[] names)
    {
        var scope = _slash < 0 ? null : ServiceIdentity.GetScope(stream);
        foreach (var name in names)
        {
            if (string.IsNullOrEmpty(name)) continue;
            if (condition.AcceptsText(name)) return true;
            if (scope is not null && condition.AcceptsText($"{scope}/{name}")) return true;
        }

        return false;
    }

    /// <summary>Whether the stream may belong to the Compose service PROJECT/SERVICE. Findings and the list of services
    /// get that name from the Docker engine, but the stream's labels may lack either part.</summary>
    private bool MayBeOfComposeService(LabelSet stream)
    {
        if (string.IsNullOrEmpty(WantedScope)) return false;
        var scope = ServiceIdentity.GetScope(stream);
        if (scope.Length > 0 && scope != WantedScope) return false;
        if (ServiceIdentity.GetComposeStem(stream).TrimStart('/') == $"{WantedScope}-{Required}") return true;
        // Fall back to the service label alone. If Compose's container_name is set and there is no project label, the
        // stream does not show its project.
        var mayBeContainer = stream.TryGet("container", out _)
            || !(stream.TryGet("job", out _) || stream.TryGet("filename", out _));
        return mayBeContainer && FindLabel(stream, "service") == Required;
    }
}
