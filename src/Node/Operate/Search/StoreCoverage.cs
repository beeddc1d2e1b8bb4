using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Monitoring;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Secrets;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Operate.Search;

/// <summary>Which lines reach a node's store. Nodes exchange it as JSON.</summary>
/// <param name="IsEndpoint">Whether the store is an endpoint. On a writer, it then also gets the lines of the
/// hosts.</param>
/// <param name="IsIdle">Whether the store gets no lines, because it is not a local copy and all destinations lead
/// elsewhere.</param>
/// <param name="IsBypassed">Whether some or all lines of the node's own sources do not reach the store.</param>
internal sealed record StoreFeed(bool IsEndpoint, bool IsIdle, bool IsBypassed);

/// <summary>Determines from the current configuration which of the lines that a node sends reach its embedded store.
/// That the store has lines does not prove that it still gets any, because the endpoint may have been changed
/// since.</summary>
internal sealed class StoreCoverage(
    LogStore store, bool isCopy, NodeDelivery delivery, OwnEndpoint own,
    Func<IReadOnlyList<ComponentState>> listComponents)
{
    public StoreFeed Read()
    {
        var stored = new HashSet<string>(StringComparer.Ordinal);
        var hasOthers = false;
        foreach (var (id, settings) in delivery.Destinations)
        {
            if (!LogFragments.HasLines(id)) continue;
            if (settings.Endpoints.Any(endpoint => LeadsHere(endpoint.Host))) stored.Add(id);
            else hasOthers = true;
        }

        if (isCopy) return new StoreFeed(IsEndpoint: stored.Count > 0, IsIdle: false, IsBypassed: false);
        if (!hasOthers) return new StoreFeed(IsEndpoint: true, IsIdle: false, IsBypassed: false);
        return new StoreFeed(IsEndpoint: stored.Count > 0, IsIdle: stored.Count == 0, IsBypassed(stored));
    }

    /// <param name="stored">The destinations that deliver to the store.</param>
    private bool IsBypassed(HashSet<string> stored)
    {
        var sent = delivery.Taps.Sources.List();
        var components = listComponents();
        var sources = LinePaths.Find(components, sent).GroupBy(path => path.Source, path => path.Destination);
        if (sources.Any(destinations => !stored.Overlaps(destinations))) return true;
        // Relabel or drop rules on the way to the store can still keep whole services out, so check that the store has
        // each one.
        var forking = FindForking(components, stored);
        if (forking.Count == 0) return false;
        var services = store.Catalog.ListStreams().Rows.Select(stream => ServiceName.Of(stream.Labels));
        return sent.Where(source => forking.Contains(source.Key)).SelectMany(source => source).Except(services).Any();
    }

    /// <summary>Finds the components whose lines can reach another destination but be dropped on their way to the
    /// store. Only their services need to be looked up in the store. If the store lacks a service of any other
    /// component, a stage has merely renamed it.</summary>
    private static HashSet<string> FindForking(IReadOnlyList<ComponentState> components, HashSet<string> stored)
    {
        var senders = ComponentEdges.List(components).Where(edge => edge.Signal == SignalNames.Lines)
            .ToLookup(edge => edge.To, edge => edge.From);
        var lossless = components.Where(KeepsServices).Select(component => component.Id).Concat(stored).ToHashSet();
        var complete = ListUpstream(stored, id => lossless.Contains(id) ? senders[id] : []);
        var others = components.Where(component => LinePaths.IsDestination(component.Name))
            .Select(component => component.Id).Except(stored);
        return ListUpstream(others, id => senders[id].Except(complete));
    }

    private static HashSet<string> ListUpstream(IEnumerable<string> ids, Func<string, IEnumerable<string>> listSenders)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        for (var pending = new Queue<string>(ids); pending.TryDequeue(out var id);)
        {
            if (!found.Add(id)) continue;
            foreach (var sender in listSenders(id)) pending.Enqueue(sender);
        }

        return found;
    }

    private static bool KeepsServices(ComponentState component) => component.Options switch
    {
        ProcessOptions process => !process.Stages.Any(Drops),
        LokiRelabelOptions relabel => !relabel.Rules.Any(rule => rule.Action
            is RelabelAction.Keep or RelabelAction.Drop or RelabelAction.KeepEqual or RelabelAction.DropEqual),
        _ => component.Options is SecretFilterOptions,
    };

    private static bool Drops(IStageOptions stage) => stage is DropOptions or SamplingOptions
        || (stage is MatchOptions match && (match.Action == MatchAction.Drop || match.Stages.Any(Drops)));

    /// <summary>Whether an endpoint is this node's store. A container often pushes to itself by its service name, which
    /// the node cannot recognise, so the port suffices if the store has data and is not a copy.</summary>
    private bool LeadsHere(string host) => own.Is(host) || (!isCopy && own.MayBe(host) && store.Tenants.Count > 0);
}
