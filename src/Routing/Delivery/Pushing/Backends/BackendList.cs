using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Backends.Otlp;
using Weir.Routing.Delivery.Pushing.Backends.Prometheus;
using Weir.Routing.Delivery.Pushing.Backends.Tempo;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;

namespace Weir.Routing.Delivery.Pushing.Backends;

/// <param name="PathEnd">The end of the URL path by which the backend is recognized; empty for any path.</param>
internal sealed record BackendEntry(
    FragmentKind Wire, string PathEnd, Func<BackendContext, IPushPort, IBackend> Create);

/// <summary>Chooses the backend of a lane by its wire format and its path, never by a host name.</summary>
internal static class BackendList
{
    /// <summary>The first match wins. Tests add their own entries in front.</summary>
    public static BackendEntry[] Entries { get; set; } =
    [
        new(FragmentKind.LokiPush, "", (lane, port) => new LokiBackend(lane, port)),
        new(FragmentKind.RemoteWrite, "", (lane, port) => new PrometheusBackend(lane, port)),
        new(FragmentKind.OtlpLogs, "/otlp/v1/logs", (lane, port) => new LokiOtlpBackend(lane, port)),
        new(FragmentKind.OtlpLogs, "", (lane, port) => new OtlpBackend(lane, port)),
        new(FragmentKind.OtlpMetrics, "", (lane, port) => new OtlpBackend(lane, port)),
        new(FragmentKind.OtlpTraces, "", (lane, port) => new TraceBackend(lane, port)),
    ];

    public static IBackend Create(BackendContext lane, IPushPort port)
    {
        var wire = FragmentKinds.Of(lane.Lane.Destination);
        var path = lane.Endpoint.Path;
        return Entries.First(entry => entry.Wire == wire && path.EndsWith(entry.PathEnd, StringComparison.Ordinal))
            .Create(lane, port);
    }
}
