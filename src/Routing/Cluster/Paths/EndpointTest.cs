using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Tests the path from this writer to an endpoint with two pushes that store nothing. An empty one tests the
/// address and the credentials, and a padded one shows that full-size packets get through.</summary>
internal static class EndpointTest
{
    private const int CauseLengthMax = 200;

    private static readonly FaultKind[] Reroutable =
    [
        EndpointFaults.Unresolved, EndpointFaults.ConnectionRefused, EndpointFaults.NoRoute, EndpointFaults.ProxyFailed,
        EndpointFaults.Timeout, EndpointFaults.Tls, EndpointFaults.NoCredentials, EndpointFaults.Failed,
        EndpointFaults.Unauthorized, EndpointFaults.LookupFailed, EndpointFaults.ClientCertificate,
        EndpointFaults.ForbiddenViaProxy,
    ];

    public static readonly TimeSpan Within = TimeSpan.FromSeconds(5);

    /// <summary>Whether a push failure may affect only this writer, as a DNS or TLS error can, so that another writer
    /// might deliver the data.</summary>
    public static bool IsReroutable(FaultKind? failure) => Array.IndexOf(Reroutable, failure) >= 0;

    /// <param name="tenant">The tenant as in the lane's key, before the endpoint's default is applied.</param>
    public static async Task<PathResult> RunAsync(
        EndpointSettings endpoint, string tenant, PushingContext writer, CancellationToken cancel)
    {
        var record = writer.GetPath(endpoint);
        using var late = new CancellationTokenSource(Within, writer.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancel);
        var padded = record.IsSizeProven ? null : PushAsync(endpoint, PaddedPush.Pieces, tenant, either.Token);
        var empty = await PushAsync(endpoint, PushBody.Empty.Pieces, tenant, either.Token);
        var large = padded is null ? empty : await padded;
        cancel.ThrowIfCancellationRequested();
        if (empty is null || large is null)
            return new PathResult { Cause = "the endpoint was reconfigured during the test" };

        var result = Judge(empty.Value);
        if (result.State == PathState.Working && empty.Value.Shape is not null)
            result = await TestReceiverAsync(endpoint, tenant, empty.Value.Shape, either.Token);
        var isAnswered = large.Value.Outcome == PushOutcome.Answered;
        if (isAnswered && padded is not null) record.NoteSizeProven();
        if (isAnswered || result.State != PathState.Working) return result;
        return new PathResult
        {
            State = PathState.Failing, IsReroutable = true,
            Cause = "only small requests get a response: check the MTU of the path",
        };
    }

    /// <summary>As <see cref="RunAsync"/>, but real pushes that keep timing out overrule the test.</summary>
    public static async Task<PathResult> CheckAsync(
        EndpointSettings endpoint, string tenant, PushingContext writer, CancellationToken cancel)
    {
        var result = await RunAsync(endpoint, tenant, writer, cancel);
        var record = writer.GetPath(endpoint);
        if (result.State != PathState.Working || !record.IsTimingOut(tenant)) return result;

        // Retry the real pushes now: the path may have been fixed while the lanes were backing off.
        record.Wake(tenant);
        await Task.Delay(Within, writer.Time, cancel);
        if (!record.IsTimingOut(tenant)) return result;
        return new PathResult { State = PathState.Failing, Cause = "the test passes, but real pushes keep timing out" };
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
            IsDenied = answer.Status is 401 or 403,
        };
    }

    /// <summary>Marks the OTLP signals that get a 404 as unused, because Loki serves only logs and Tempo only traces. A
    /// 404 for all signals, or for one in use, remains a failure.</summary>
    /// <param name="isUsed">Returns whether a <see cref="PathResult.Endpoint"/> is in use.</param>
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

    /// <summary>Checks that the empty push's success came from a real receiver and not from another site at that URL,
    /// by the same rules as a lane.</summary>
    private static async Task<PathResult> TestReceiverAsync(
        EndpointSettings endpoint, string tenant, SuccessShape shape, CancellationToken late)
    {
        var working = new PathResult { State = PathState.Working };
        var url = endpoint.Url;
        if (url is null) return working;
        var failing = new PathResult
        {
            State = PathState.Failing,
            Cause = "another site seems to answer at its URL"
                + (url.IsRoot ? $", which probably lacks the path {KnownUrl.GetUsualPath(url.Wire)}" : ""),
        };
        if (url.History.IsBlocking(url, shape)) return failing;

        var kind = SuccessRules.Classify(url, url.History.Read(url), url.Lane, shape);
        if (kind == SuccessKind.Trusted) return working;
        var test = await ReceiverProbe.SendAsync(endpoint, tenant, late);
        if (test == UrlTest.None && kind is SuccessKind.Unproven or SuccessKind.Unusual)
            return new PathResult { Cause = "the endpoint's response has changed, and its test was inconclusive" };
        if (test != UrlTest.Succeeded) return working;
        if (kind != SuccessKind.Doubtful || url.IsRoot) return failing;

        url.History.NoteTest(url, shape: null, test);
        working.Cause = "it also accepts an invalid request";
        return working;
    }

    /// <returns>Null if the endpoint's client has been replaced.</returns>
    private static async Task<PushAnswer?> PushAsync(
        EndpointSettings endpoint, IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken late)
    {
        try
        {
            return await endpoint.Client.PushAsync(body, endpoint.ResolveTenant(tenant), late);
        }
        catch (OperationCanceledException)
        {
            return PushAnswer.CreateUnsent(EndpointFaults.Timeout, "");
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    private static string? GetExporter(PathResult path)
    {
        var destination = path.Endpoint.Split(' ')[0];
        return FragmentKinds.Of(destination) is FragmentKind.LokiPush or FragmentKind.RemoteWrite
            ? null : $"{destination[..destination.LastIndexOf('.')]} {path.Address}";
    }
}
