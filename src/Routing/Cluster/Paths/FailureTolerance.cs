using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Derives from the tested paths which deliveries the loss of each writer would stop. Does no I/O.</summary>
internal sealed class FailureTolerance
{
    private readonly List<TestedNode> _nodes;
    private readonly List<TestedNode> _hosts;
    private readonly List<TestedNode> _writers; // the writers that are or may be running
    private readonly ILookup<string, string> _writersAt; // writer ids, by the address that reached them
    private readonly ILookup<string, string> _deliverers; // ids of writers that can deliver, by lane

    public FailureTolerance(List<TestedNode> nodes)
    {
        _nodes = nodes;
        _hosts = nodes.FindAll(node => node.Writer is null);

        // A load balancer may show each host only one of its writers, so the results of all nodes count together.
        _writersAt = nodes.SelectMany(node => ListWorking(node, PathKind.Writer))
            .DistinctBy(path => $"{path.Address} {path.Writer}").ToLookup(path => path.Address, path => path.Writer);
        _writers = nodes.FindAll(node => node.Writer is not null && MayBeRunning(node));
        var delivered = _writers.SelectMany(node => ListWorking(node, PathKind.Endpoint)).Select(NameLane).ToHashSet();

        // A path marked as unused is really failing if another writer can deliver on it.
        foreach (var path in _writers.SelectMany(writer => List(writer, PathKind.Endpoint)))
            if (path.State == PathState.Unused && delivered.Contains(NameLane(path))) path.State = PathState.Failing;
        _deliverers = (from writer in _writers
            from path in List(writer, PathKind.Endpoint)
            where path.State is PathState.Working or PathState.Unused
            select (Lane: NameLane(path), writer.Id)).ToLookup(pair => pair.Lane, pair => pair.Id);
    }

    public CheckReport CreateReport(DateTimeOffset? startedAt)
    {
        List<string> critical = [];
        List<string> failures = [];
        foreach (var writer in _writers)
        {
            if (FindStop(writer) is not { } stop) continue;
            critical.Add(writer.Name);
            failures.Add($"If {writer.Name} fails, {stop}.");
        }

        List<string> doubts = [.. FindDoubts()];
        var verdict = failures.Count > 0 ? CheckVerdict.Fails
            : doubts.Count > 0 ? CheckVerdict.Unknown : CheckVerdict.Survives;
        return new CheckReport(startedAt, IsRunning: false, _nodes.Count, _nodes.Count)
        {
            Verdict = verdict,
            Summary = verdict switch
            {
                CheckVerdict.Fails => failures,
                CheckVerdict.Survives => ["The fleet survives the loss of any one writer."],
                _ => ["Cannot tell whether the fleet survives the loss of a writer."],
            },
            CriticalWriters = critical,
            Notes = [.. doubts, .. FindNotes()],
            Groups = PathGroups.Create(_nodes, NameWritersAt),
        };
    }

    private static IEnumerable<PathResult> List(TestedNode node, PathKind kind) =>
        node.Paths?.Where(path => path.Kind == kind) ?? [];

    private static IEnumerable<PathResult> ListWorking(TestedNode node, PathKind kind) =>
        List(node, kind).Where(path => path.State == PathState.Working);

    private static string NameLane(PathResult path) =>
        path.Tenant.Length > 0 ? $"{path.Endpoint} for tenant {path.Tenant}" : path.Endpoint;

    private static string NameAll(IEnumerable<TestedNode> nodes) =>
        PathGroups.Abbreviate([.. nodes.Select(node => node.Name)]);

    /// <summary>Whether a writer is reachable from some node, or could be serving hosts beyond a network
    /// partition.</summary>
    private bool MayBeRunning(TestedNode writer) => writer.IsLinked || _writersAt.Any(ids => ids.Contains(writer.Id))
        || (writer.Writer!.IsExpected && _hosts.Exists(host => !host.IsLinked));

    private string NameWritersAt(string address) => NameAll(_nodes.Where(node => node.Writer is { } writer
        && (writer.Address == address || writer.ActorAddress == address || _writersAt[address].Contains(node.Id))));

    private bool ReachesOther(TestedNode host, TestedNode lost) =>
        ListWorking(host, PathKind.Writer).Any(path => _writersAt[path.Address].Any(id => id != lost.Id));

    /// <returns>A working address that no writer advertises: a load balancer, or another name of one writer.</returns>
    private string? FindIndirect(TestedNode host) => ListWorking(host, PathKind.Writer).Select(path => path.Address)
        .FirstOrDefault(address => !_writers.Exists(writer => writer.Writer!.Address == address));

    private IEnumerable<TestedNode> ListDependents(TestedNode lost) =>
        _hosts.Where(host => host.Paths is not null && !ReachesOther(host, lost));

    /// <returns>A description of the delivery that the loss of this writer would stop; null if none is known.</returns>
    private string? FindStop(TestedNode lost)
    {
        var survivors = _writers.FindAll(writer => writer.Id != lost.Id);
        if (survivors.Count == 0) return "all delivery stops: no other writer is running";
        return FindHostStop(lost, survivors) ?? FindEndpointStop(lost, survivors);
    }

    private string? FindHostStop(TestedNode lost, List<TestedNode> survivors)
    {
        var stopped = ListDependents(lost).Where(host => FindIndirect(host) is null).ToList();
        if (stopped.Count == 0) return null;
        var blocked = survivors.Select(writer => writer.Writer!.Address).Select(address =>
        {
            var path = stopped[0].Paths!.FirstOrDefault(path => path.Address == address);
            var cause = path is null ? "address not known yet"
                : path.State == PathState.Working ? "another writer answers" : path.Cause;
            return $"{address} ({cause})";
        });
        return $"{Amount.Of(stopped.Count, "host stops: it", "hosts stop: they")} cannot reach "
            + string.Join(" or ", blocked);
    }

    /// <summary>Finds an endpoint whose delivery would stop. Any surviving writer can become a lane's owner, so each
    /// must be able to deliver or to reroute.</summary>
    private string? FindEndpointStop(TestedNode lost, List<TestedNode> survivors)
    {
        foreach (var writer in survivors)
        {
            var peers = ListWorking(writer, PathKind.Writer).Select(path => path.Writer).Except([lost.Id]).ToList();
            var stuck = List(writer, PathKind.Endpoint).Where(path => path.State == PathState.Failing
                && !(path.IsReroutable && _deliverers[NameLane(path)].Any(peers.Contains))).ToList();
            if (stuck.Count == 0) continue;
            var more = stuck.Count > 1 ? $", nor on {Amount.Of(stuck.Count - 1, "other path")}" : "";
            return $"delivery to {NameLane(stuck[0])} stops: {writer.Name} cannot deliver there ({stuck[0].Cause})"
                + more;
        }

        if (survivors.Exists(writer => writer.Paths is null)) return null;
        var remaining = survivors.SelectMany(writer => List(writer, PathKind.Endpoint)).Select(path => path.Endpoint);
        var only = List(lost, PathKind.Endpoint).Select(path => path.Endpoint).Except(remaining).FirstOrDefault();
        return only is null ? null : $"delivery to {only} stops: no other writer has that endpoint";
    }

    private IEnumerable<string> FindDoubts()
    {
        var untested = _writers.Concat(_hosts).Where(node => node.Paths is null).ToLookup(node => node.IsLinked);
        if (untested.Contains(false))
            yield return $"Not tested, because this writer has no connection to them: {NameAll(untested[false])}.";
        if (untested.Contains(true))
            yield return $"Not tested, because they did not respond: {NameAll(untested[true])}.";

        foreach (var writer in _writers)
        {
            if (writer.Paths?.FirstOrDefault(path => path.State == PathState.Unknown) is { } skipped)
                yield return $"{writer.Name} has not tested all its paths: {skipped.Cause}.";

            if (FindUntestedLane(writer) is { } lane)
                yield return $"{writer.Name} has not tested {lane}, which only other writers list.";
            var indirect = ListDependents(writer).Select(FindIndirect).OfType<string>().ToList();
            if (indirect.Count == 0 || _writers.Count == 1) continue;
            yield return $"{Amount.Of(indirect.Count, "host")} reached only {writer.Name}, through {indirect[0]}. "
                + "If that is a load balancer, check that it fails over to another writer.";
        }
    }

    /// <summary>Finds a lane that only other writers have tested, because their lists of tenants differ.</summary>
    private string? FindUntestedLane(TestedNode writer)
    {
        var own = List(writer, PathKind.Endpoint).ToList();
        var endpoints = own.Select(path => path.Endpoint).ToHashSet();
        return _writers.Where(other => ListEntries(other).Except(ListEntries(writer)).Any())
            .SelectMany(other => ListWorking(other, PathKind.Endpoint)).Where(path => endpoints.Contains(path.Endpoint))
            .Select(NameLane).Except(own.Select(NameLane)).FirstOrDefault();

        static IEnumerable<ulong> ListEntries(TestedNode node) =>
            node.Writer!.Endpoints.SelectMany(endpoint => endpoint.Policy?.Tenants ?? []);
    }

    private IEnumerable<string> FindNotes()
    {
        foreach (var writer in _writers)
        {
            foreach (var path in List(writer, PathKind.Receiver).Where(path => path.State == PathState.Failing))
            {
                yield return $"{writer.Name} cannot connect to the alert receiver {path.Endpoint} ({path.Cause}). "
                    + "Its alerts get out only through another writer that can.";
            }

            foreach (var path in List(writer, PathKind.Actor).Where(path => path.State == PathState.Failing))
            {
                if (_writers.Find(other => other.Writer!.ActorAddress == path.Address) is not { } peer) continue;
                yield return $"{writer.Name} cannot connect to the actor port of {peer.Name}, {path.Address} "
                    + $"({path.Cause}). The two may not stay in one cluster.";
            }

            var unverified = ListWorking(writer, PathKind.Endpoint).Where(path => path.Cause.Length > 0);
            foreach (var path in unverified.DistinctBy(path => path.Endpoint))
                yield return $"{writer.Name} cannot verify delivery to {path.Endpoint}: {path.Cause}.";
        }

        var down = _nodes.Where(node => node.Writer is not null && !MayBeRunning(node)).ToList();
        if (down.Count > 0) yield return $"Not counted, because no node reaches them: {NameAll(down)}.";

        var variants = _writers.Where(writer => writer.Paths is not null).GroupBy(DescribeEndpoints).ToList();
        if (variants.Count > 1)
        {
            yield return "The endpoints or tenants differ between these writers: "
                + $"{string.Join("; ", variants.Select(NameAll))}. Give all writers the same configuration.";
        }

        var running = _writers.SelectMany(node => new[] { node.Writer!.Address, node.Writer.ActorAddress }).ToHashSet();
        var direct = _nodes.Where(node => FindIndirect(node) is null).SelectMany(node => node.Paths ?? []);
        if (direct.Any(path => path.State == PathState.Failing && running.Contains(path.Address)))
        {
            yield return "Start any writer that is down, and open the failing ports. If a writer's address is wrong, "
                + "restart that writer with --cluster.advertise-addr.";
        }
    }

    private static string DescribeEndpoints(TestedNode writer) => string.Join('\n',
        List(writer, PathKind.Endpoint).Select(path => $"{path.Endpoint} {path.Address}").Distinct()
            .Concat(writer.Writer!.Endpoints.Select(endpoint => endpoint.ToString())).Order(StringComparer.Ordinal));
}
