using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate;

/// <summary>Executes, on this node, the operator requests that any node's API can send to it.</summary>
/// <param name="running">Returns the states of the components, and of the other parts that are listed with
/// them.</param>
/// <param name="countsSince">When this node's ledger began to count.</param>
/// <param name="shards">Null if this node owns no shards.</param>
/// <param name="handovers">The outcomes of other nodes' fragments that this node handled. Null if it uses no
/// broker.</param>
/// <param name="writers">Returns the names of the writers that this node knows, by id.</param>
/// <param name="drain">Starts a graceful shutdown of the process, as SIGTERM does.</param>
/// <param name="searches">Null if this node does not serve searches.</param>
internal sealed class NodeService(
    NodeSelf self, DateTimeOffset countsSince, Func<IReadOnlyList<ComponentState>> running, NodeDelivery delivery,
    ISpool spool, IShardOwners? shards, IHandoverLedger? handovers,
    Func<IReadOnlyDictionary<string, string>> writers, Action drain, OpenSearches? searches) : INodeService
{
    private static readonly TimeSpan DiscardMax = MembershipLimits.AnswerWithin - TimeSpan.FromSeconds(2);

    public required Func<NodeState> ListLanes { get; init; }

    /// <summary>Answers the requests of features in other folders. Filled before the node joins its cluster.</summary>
    public Dictionary<Request.WhatOneofCase, INodeService> Extensions { get; } = [];

    public async ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        try
        {
            return request.WhatCase switch
            {
                Request.WhatOneofCase.Details => Details(),
                Request.WhatOneofCase.ListLanes => new NodeAnswer("", ListLanes().ToByteArray()),
                Request.WhatOneofCase.Drain => Drain(),
                Request.WhatOneofCase.Rebalance => Answer(new RebalanceAnswer(shards?.Rebalance() ?? 0)),
                Request.WhatOneofCase.ListDeadLetters => await ListAsync(request.ListDeadLetters, cancel),
                Request.WhatOneofCase.ShowDeadLetter => await ShowAsync(request.ShowDeadLetter, cancel),
                Request.WhatOneofCase.ResendDeadLetters => Answer(new ResendAnswer(
                    await delivery.ResendDeadLettersAsync([.. request.ResendDeadLetters.Ids], cancel))),
                Request.WhatOneofCase.DiscardDeadLetters => Answer(new DiscardAnswer(
                    await delivery.DeadLetters.DiscardAsync([.. request.DiscardDeadLetters.Ids], cancel))),
                Request.WhatOneofCase.ReadLedger => await ReadLedgerAsync(request.ReadLedger, cancel),
                Request.WhatOneofCase.CountStreams => await CountStreamsAsync(request.CountStreams, cancel),
                Request.WhatOneofCase.FindHandovers => Answer(handovers?.Find(
                    JsonText.Read<IReadOnlyList<HandoverKey>>(request.FindHandovers.Keys.Span)) ?? []),
                Request.WhatOneofCase.DiscardLane => Answer(await DiscardAsync(request.DiscardLane, cancel)),
                Request.WhatOneofCase.MoveLane => await MoveAsync(request.MoveLane),
                Request.WhatOneofCase.DiscardStreams => await DiscardAsync(request.DiscardStreams),
                Request.WhatOneofCase.MoveTenant => Answer(await MoveAsync(request.MoveTenant)),
                Request.WhatOneofCase.RetryLane => Answer(Retry(request.RetryLane)),
                Request.WhatOneofCase.ResumeLane => Resume(request.ResumeLane),
                Request.WhatOneofCase.RestartFile => Restart(request.RestartFile),
                Request.WhatOneofCase.SearchLines when searches is not null =>
                    await searches.AnswerAsync(self.Name, request.SearchLines, cancel),
                _ when Extensions.TryGetValue(request.WhatCase, out var extension) =>
                    await extension.AnswerAsync(request, cancel),
                _ => new NodeAnswer($"node {self.Name} does not support this request", default),
            };
        }
        catch (Exception failure) when (failure is IOException or LogQlException)
        {
            return new NodeAnswer($"node {self.Name}: {failure.Message}", default);
        }
    }

    private static NodeAnswer Answer<T>(T result) =>
        new("", JsonText.ToBytes(result));

    private LaneRetryAnswer Retry(RetryLane wanted)
    {
        var accepted = wanted.AcceptsAnswer ? delivery.Successes.Accept(wanted.Lane) : [];
        var hasWaited = delivery.Pauses.Retry(wanted.Lane);
        foreach (var lane in accepted) delivery.Pauses.Retry(lane);
        delivery.DeadLetters.NoteEndpointsChanged();
        return new LaneRetryAnswer(hasWaited, HasAccepted: accepted.Count > 0);
    }

    private NodeAnswer Resume(string lane)
    {
        if (delivery.Pauses.IsPaused(lane)) delivery.Pauses.TrySet(lane, isPaused: false);
        return Answer(new LanePaused(lane, IsPaused: false));
    }

    private NodeAnswer Drain()
    {
        drain();
        return Answer(new DrainAnswer(self.Id, IsDraining: true));
    }

    private async ValueTask<NodeAnswer> ListAsync(ListDeadLetters wanted, CancellationToken cancel)
    {
        var limit = Math.Clamp(wanted.Limit, 1, DeadLetterRoutes.LettersMax);
        List<LetterHeader> letters = [];
        for (var after = wanted.After; letters.Count < limit;)
        {
            var page = await spool.ListLetterHeadersAsync(after, limit, withCopies: false, cancel);
            letters.AddRange(page.Where(IsWanted).Take(limit - letters.Count));
            if (page.Count < limit) break;
            after = page[^1].Id;
        }

        bool IsWanted(LetterHeader stored) => wanted.Tenants is null
            || wanted.Tenants.Find(stored.Letter.Lane.Destination, stored.Letter.Lane.Tenant) is not null;

        return Answer(
            letters.ConvertAll(letter => DeadLetterAnswer.Of(self.Id, letter, delivery.DeadLetters.FindRetry(letter))));
    }

    private async ValueTask<NodeAnswer> ReadLedgerAsync(ReadLedger wanted, CancellationToken cancel)
    {
        if (!Enum.TryParse<LedgerGrouping>(wanted.By, ignoreCase: true, out var by))
            return new NodeAnswer($"node {self.Name} cannot group the ledger by {wanted.By}", default);
        var since = DateTimeOffset.FromUnixTimeMilliseconds(wanted.SinceMs);
        // Check the broker before reading the ledger: a fragment that has left the broker is already recorded.
        var empty = wanted.LooksAtBroker && shards is not null ? await shards.CountEmptyAsync(cancel) : null;
        var own = await spool.ReadLedgerAsync(since, cancel);
        var scope = LedgerScope.Read(wanted);
        if (by == LedgerGrouping.Service)
        {
            var services = new ServiceLedger(self, spool, delivery, scope);
            var rows = await services.ReadAsync(since, scope.Select(own.Rows), cancel);
            return Answer(new LedgerPart(since, rows, [], [], empty, countsSince)
            {
                Gaps = services.Gaps, AppliesScope = true,
            });
        }

        var others = handovers?.Read(since) ?? new HandoverRows(since, [], []);
        var branches = new ForkBranches(ComponentEdges.List(running()));
        return Answer(new LedgerPart(
            own.Since > others.Since ? own.Since : others.Since,
            LedgerView.Of(scope.Select(own.Rows), by, self.Id, branches.Find),
            LedgerView.Of(scope.Select(others.Rows), by), others.Doubtful, empty, countsSince, writers())
        {
            AppliesScope = true,
        });
    }

    private async ValueTask<NodeAnswer> CountStreamsAsync(CountStreams wanted, CancellationToken cancel)
    {
        var selector = LogFilter.Parse(wanted.Selector);
        var counts = await spool.CountStreamsAsync(wanted.Since, cancel);
        var (labels, sets) = (new List<Label>(), new LabelSets());
        // A stream with an invalid label name counts as one without labels, so an audit of all streams includes it.
        var streams = counts.Streams.Where(stream => selector.MatchesLabels(
            LabelText.TryParse(Encoding.UTF8.GetBytes(stream.Labels), labels, out _)
                ? sets.Of(CollectionsMarshal.AsSpan(labels)) : sets.Empty)).ToList();
        var letters = wanted.WithDeadLetters
            ? await DeadLetterCounts.ReadAsync(spool, streams, wanted.Since, cancel) : null;
        return Answer(counts with
        {
            TopologySinceMs = delivery.History.TopologySinceMs,
            HasEarlierLines = delivery.History.HasEarlierLines,
            Streams = streams,
            DeadLetters = letters,
        });
    }

    private async ValueTask<NodeAnswer> ShowAsync(ShowDeadLetter wanted, CancellationToken cancel)
    {
        var id = wanted.Id;
        var found = await spool.ListDeadLettersAsync(id - 1, 1, cancel);
        return found.Count > 0 && found[0].Id == id
            ? Answer(DeadLetterContent.Of(self.Id, found[0], wanted.From))
            : new NodeAnswer($"node {self.Name} has no dead letter {id}", default);
    }

    /// <summary>Discards as much of the backlog as possible before the caller's request times out.</summary>
    private async ValueTask<LaneDiscardAnswer> DiscardAsync(DiscardLane wanted, CancellationToken cancel)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        late.CancelAfter(DiscardMax);
        var parked = (wanted.OnlySetAside ? null : shards)?.DiscardAsync(wanted.Lane, late.Token)
            ?? ValueTask.FromResult(0L);
        var discarded =
            await delivery.DiscardAsync(wanted.Lane, wanted.IsForced, late.Token, wanted.OnlySetAside) + await parked;
        return new LaneDiscardAnswer(discarded, HasMore: late.IsCancellationRequested);
    }

    private async ValueTask<NodeAnswer> DiscardAsync(DiscardStreams wanted)
    {
        try
        {
            return Answer(await delivery.DiscardStreamsAsync(
                wanted.Lane, new StreamFilter(wanted.Selector), wanted.IsPreview, MembershipLimits.AnswerWithin / 2));
        }
        catch (LogQlException mistake)
        {
            return new NodeAnswer($"node {self.Name} rejects the selector: {mistake.Message}", default);
        }
    }

    private async ValueTask<NodeAnswer> MoveAsync(MoveLane move) =>
        await delivery.MoveAsync(move.Destination, move.From, move.HasTenant ? move.Tenant : null, move.To) is { } count
            ? Answer(new LaneMoveAnswer(count))
            : new NodeAnswer($"node {self.Name} does not send {move.Destination} to that endpoint", default);

    private async ValueTask<TenantMoveResult> MoveAsync(MoveTenant move)
    {
        var lane = new LaneKey(move.Destination, move.Endpoint, move.From, 0);
        var result = await delivery.MoveTenantAsync(
            new TenantMove(lane, move.To, TimeSpan.FromMilliseconds(move.MinAgeMs)), MembershipLimits.AnswerWithin / 2);
        return result.Error is null ? result : result with { Error = $"node {self.Name}: {result.Error}" };
    }

    private NodeAnswer Restart(RestartFile wanted)
    {
        var source = running().FirstOrDefault(component => component.Id == wanted.Component)?.Component;
        return source is IFileRestarts files && files.TryRestart(wanted.Path, wanted.AtEnd)
            ? Answer(new FileRestartAnswer(wanted.Component, wanted.Path))
            : new NodeAnswer($"node {self.Name}: {wanted.Component} does not read {wanted.Path}", default);
    }

    private NodeAnswer Details()
    {
        var components = running();
        return Answer(new NodeDetails(
            self.Id, self.Name, self.Version, self.StartedAt, [.. self.Roles], delivery.SpoolUsage,
            [.. components.Select(component => ComponentAnswer.Create(component, components))],
            [.. ComponentEdges.List(components).Select(edge => new EdgeAnswer(edge.From, edge.To, edge.Signal))]));
    }
}
