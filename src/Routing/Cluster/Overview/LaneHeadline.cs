using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>The headline for delayed data: what happened, and what that means for the data.</summary>
internal static class LaneHeadline
{
    /// <param name="late">The delayed lanes. Must not be empty.</param>
    /// <param name="found">The problems of all lanes.</param>
    public static string Create(ClusterFacts facts, List<LaneView> late, IReadOnlyList<Problem> found)
    {
        var byLink = late.ToLookup(lane => $"lanes/{lane.Id}");
        var events = found.Where(problem => byLink.Contains(problem.Link)).OrderByDescending(problem => problem.Level)
            .Select(problem => DescribeEvent(problem.Code, facts, byLink[problem.Link].First()))
            .Distinct().ToList();
        var others = events.Count > 1 ? ", and other deliveries are delayed too" : "";
        return $"{events[0]}{others}. {DescribeBacklog(facts, late)} waiting on disk{DescribeRisk(facts, late)}";
    }

    private static string DescribeEvent(string code, ClusterFacts facts, LaneView lane)
    {
        var endpoint = NameEndpoint(facts, lane);
        var needsTenant = code == EndpointFaults.Unauthorized.Code && lane.Fault?["needs_tenant"].Length > 0;
        return needsTenant ? $"{endpoint} requires a tenant" : DescribeEvent(code, endpoint);
    }

    private static string DescribeEvent(string code, string endpoint) => code switch
    {
        "endpoint.unresolved" or "endpoint.connection_refused" or "endpoint.no_route" or "endpoint.proxy_failed" =>
            $"{endpoint} is unreachable",
        "endpoint.timeout" => $"{endpoint} does not respond",
        "endpoint.tls" => $"the TLS connection to {endpoint} fails",
        "endpoint.unauthorized" => $"{endpoint} rejects Weir's credentials",
        "endpoint.forbidden_via_proxy" => $"a proxy or {endpoint} denies access",
        "endpoint.wrong_url" => $"the URL of {endpoint} is wrong",
        "endpoint.receiver_disabled" => $"{endpoint} runs without its receiver",
        "endpoint.server_error" => $"{endpoint} responds with errors",
        "endpoint.stream_set_aside" => $"{endpoint} fails for some streams",
        "endpoint.rate_limited" => $"a rate limit slows the delivery to {endpoint}",
        "lane.paused" => $"delivery to {endpoint} is paused",
        "lane.behind" => $"delivery to {endpoint} is behind",
        "lane.orphaned" => "an endpoint was removed before it had all its data",
        "link.unreachable" => "no writer is reachable",
        _ => $"delivery to {endpoint} is failing",
    };

    private static string NameEndpoint(ClusterFacts facts, LaneView lane)
    {
        if (lane.Endpoint is LaneKey.Broker) return "the broker";
        var kind = FragmentKinds.Of(lane.Destination);
        var product = kind switch
        {
            FragmentKind.LokiPush => "Loki",
            FragmentKind.RemoteWrite => "Prometheus",
            _ => "the OTLP endpoint",
        };
        var endpoints = facts.Destinations.Where(destination => FragmentKinds.Of(destination.Id) == kind)
            .SelectMany(destination => destination.Endpoints);
        var needsName = endpoints.Skip(1).Any() && !lane.Endpoint.StartsWith('@');
        return needsName ? $"{product} ({lane.Endpoint.Split('#')[0]})" : product;
    }

    /// <summary>Describes the backlog in entries if the ledger has the count, and otherwise in bytes. The ledger does
    /// not know what a broker or an unreachable node holds.</summary>
    private static string DescribeBacklog(ClusterFacts facts, List<LaneView> late)
    {
        var delayed = late.Select(lane => SignalNames.Of(lane.Destination)).ToHashSet();
        var signals = (facts.Lines?.Signals ?? [])
            .Where(signal => delayed.Contains(signal.Signal) && signal.Total.Waiting.Lines > 0).ToList();
        if (facts.HasBroker || signals.Count < delayed.Count)
            return $"{Amount.Bytes(late.Sum(lane => lane.BacklogBytes))} of data is";
        var amounts = signals.Select(signal => Amount.Of(signal.Total.Waiting.Lines, signal.Signal[..^1]));
        return string.Join(" and ", amounts) + (signals is [{ Total.Waiting.Lines: 1 }] ? " is" : " are");
    }

    private static string DescribeRisk(ClusterFacts facts, List<LaneView> late)
    {
        if (late.Exists(lane => lane.DroppedEntries > 0)) return ", and the oldest data is being dropped";
        if (late.Exists(lane => lane.BlockedSources.Count > 0)) return ", and sources are blocked until there is room";
        var mayHaveLost = late.Exists(lane => lane.RefusedLately > 0) || facts.Shown.Any(member =>
            member.State.Spool?.IsHealthy == false
            || member.State.Spool?.Losses.Any(loss => loss.Level > (int)FaultLevel.Note) == true);
        return mayHaveLost ? "" : ", and none is lost";
    }
}
