using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Tests the path from this writer to an endpoint with an empty push, which stores nothing.</summary>
internal static class EndpointTest
{
    private const int CauseLengthMax = 200;

    private static readonly FaultKind[] Reroutable =
    [
        EndpointFaults.Unresolved, EndpointFaults.ConnectionRefused, EndpointFaults.NoRoute, EndpointFaults.ProxyFailed,
        EndpointFaults.Timeout, EndpointFaults.Tls, EndpointFaults.NoCredentials, EndpointFaults.Failed,
        EndpointFaults.Unauthorized, EndpointFaults.LookupFailed,
    ];

    public static readonly TimeSpan Within = TimeSpan.FromSeconds(5);

    /// <summary>Whether the failure could be this writer's own, so that another one might deliver.</summary>
    public static bool IsReroutable(FaultKind? failure) => Array.IndexOf(Reroutable, failure) >= 0;

    /// <param name="tenant">As its lane has it.</param>
    public static async Task<PathResult> RunAsync(
        EndpointSettings endpoint, string tenant, TimeProvider time, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(Within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancel);
        try
        {
            return Judge(
                await endpoint.Client.PushAsync(PushBody.Empty.Pieces, endpoint.ResolveTenant(tenant), either.Token));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return Judge(PushAnswer.CreateUnsent(EndpointFaults.Timeout, ""));
        }
        catch (ObjectDisposedException)
        {
            return new PathResult { Cause = "the endpoint was reconfigured during the test" };
        }
    }

    public static PathResult Judge(in PushAnswer answer)
    {
        // Loki rejects an empty push with 422, and other servers with 400, after they have checked the credentials.
        var isReached = answer.Status is (>= 200 and < 300) or 400 or 422 && !answer.IsWebPage;
        if (isReached || answer.Status == 429) return new PathResult { State = PathState.Working };

        var cause = answer.Failure == EndpointFaults.Timeout
            ? "timeout" : LaneErrors.Describe(answer.Status, answer.Detail);
        return new PathResult
        {
            State = PathState.Failing,
            Cause = FaultText.Cut(cause, CauseLengthMax),
            IsReroutable = answer.Status is 401 or 403 or 407 or 408 || IsReroutable(answer.Failure),
            IsNotFound = answer.Status == 404,
        };
    }

    /// <summary>An OTLP exporter has a path for each signal, but Loki serves only logs and Tempo only traces. A 404
    /// for all signals, or for one in use, remains a failure.</summary>
    /// <param name="isUsed">By <see cref="PathResult.Endpoint"/>.</param>
    public static void MarkUnusedSignals(IEnumerable<PathResult> paths, Func<string, bool> isUsed)
    {
        foreach (var signals in paths.GroupBy(GetExporter))
        {
            if (signals.Key is null || signals.All(path => path.IsNotFound)) continue;
            foreach (var path in signals.Where(path => path.IsNotFound && !isUsed(path.Endpoint)))
            {
                path.State = PathState.Unused;
                path.Cause = "the endpoint does not serve this signal";
            }
        }
    }

    private static string? GetExporter(PathResult path)
    {
        var destination = path.Endpoint.Split(' ')[0];
        return FragmentKinds.Of(destination) is FragmentKind.LokiPush or FragmentKind.RemoteWrite
            ? null : $"{destination[..destination.LastIndexOf('.')]} {path.Address}";
    }
}
