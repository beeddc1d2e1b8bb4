using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

/// <summary>The dead letters of one resend.</summary>
/// <param name="Ids">Distinct ids, in the order in which the letters are sent.</param>
internal sealed record Resend(IReadOnlyList<long> Ids)
{
    /// <summary>Asked for the hash of each stream of a letter, the largest first. The other streams stay in their
    /// letter, and the resend ends with it. Null to resend whole letters.</summary>
    public Func<int, bool>? TakesStream { get; init; }

    /// <summary>Whether copies are sent too. An operator cannot name them.</summary>
    public bool IncludesCopies { get; init; }

    /// <summary>Whether the new fragments are about to move to another endpoint.</summary>
    public bool IsMoved { get; init; }

    /// <summary>Called for each new fragment once it is stored.</summary>
    public Action<Fragment>? Stored { get; init; }
}

/// <summary>Turns dead letters into fragments again. Every resend takes this path, whether an operator or the
/// <see cref="RetryLoop"/> has asked for it.</summary>
/// <param name="findGuard">Returns the guard of a destination by its id, or null if it has none.</param>
internal sealed class LetterResender(
    ISpool spool, LaneSet lanes, BacklogController backlogs, DeliveryContext context,
    Func<string, CardinalityGuard?> findGuard)
{
    /// <summary>A transaction is committed once it has this many compressed bytes.</summary>
    private const int CommitBytes = 4 << 20;

    /// <summary>Finds the lanes that a letter's entries go to now. Its endpoint may have been replaced since.</summary>
    /// <returns>Empty if no configured endpoint takes them.</returns>
    public LaneKey[] FindTargets(LaneKey lane)
    {
        var own = FindRoute(lane);
        if (own is not null) return [lane.Whole with { Endpoint = own.Name }];
        if (!lane.IsUnassigned && lane.Endpoint != LaneKey.Unrouted) return [];
        return [.. lanes.GetRoutes(lane.Destination).Select(route => lane.Whole with { Endpoint = route.Name })];
    }

    /// <summary>Resends letters. Those of a replaced endpoint follow its backlog, and are checked against the route of
    /// its successor.</summary>
    /// <returns>The number of letters of which entries were resent.</returns>
    /// <exception cref="IOException">The disk failed or has no room. Some letters may have been resent.</exception>
    public async ValueTask<int> ResendAsync(Resend resend, CancellationToken cancel)
    {
        var count = 0;
        await backlogs.RerouteAsync(async () => count = await StoreAsync(resend, cancel), cancel);
        return count;
    }

    /// <summary>Like <see cref="ResendAsync"/>, for a caller that runs within a reroute.</summary>
    public async ValueTask<int> StoreAsync(Resend resend, CancellationToken cancel)
    {
        var demotion = new LetterDemotion(spool, lanes, findGuard, context.Encoders);
        await demotion.CountAsync(resend.Ids, cancel);
        var count = 0;
        await context.Committer.RunBetweenCommitsAsync(
            async () => count = await StoreAsync(resend, demotion, cancel), cancel);
        return count;
    }

    private async ValueTask<int> StoreAsync(Resend resend, LetterDemotion demotion, CancellationToken cancel)
    {
        var count = 0;
        var batch = new Batch();
        var touched = new HashSet<LaneKey>();
        try
        {
            foreach (var id in resend.Ids)
            {
                // A letter without a body belongs to a fragment that the disk lost: there is nothing to send.
                var stored = await spool.FindDeadLetterAsync(id, cancel);
                if (stored is null || stored.Letter.Body.IsEmpty) continue;
                if (stored.Letter.State == LetterState.Copy && !resend.IncludesCopies) continue;

                var (sent, rest) = Divide(stored.Letter, resend.TakesStream);
                if (sent is null) break;
                if (!resend.IsMoved) sent = sent with { Lane = FindHeir(sent.Lane) };
                touched.Add(sent.Lane.Whole);
                batch.Add(new RevisedLetter(stored, LetterExit.Resent, rest), sent, demotion);
                count++;
                if (rest.Length > 0) break;
                if (batch.Bytes < CommitBytes) continue;

                await CommitAsync(batch, resend);
                batch = new Batch();
            }

            await CommitAsync(batch, resend);
            return count;
        }
        finally
        {
            // Load the new fragments even after a failure, because some letters may have been resent.
            await lanes.LoadAsync([], cancel, backlog => touched.Contains(backlog.Lane.Whole) ? backlog.LastId : 0);
        }
    }

    /// <summary>Returns the lane of the endpoint that has replaced a letter's own, unless it has a route. That saves a
    /// move, which stops the lane.</summary>
    private LaneKey FindHeir(LaneKey lane)
    {
        var heir = FindRoute(lane);
        return heir is null || heir.IsSelective || !heir.IsRouteKnown ? lane : lane with { Endpoint = heir.Name };
    }

    private EndpointRoute? FindRoute(LaneKey lane)
    {
        var routes = lanes.GetRoutes(lane.Destination);
        return routes.FirstOrDefault(route => route.Name == lane.Endpoint)
            ?? routes.FirstOrDefault(route => route.Inherits(lane.Endpoint, lane.Tenant));
    }

    private (DeadLetter? Sent, DeadLetter[] Kept) Divide(DeadLetter letter, Func<int, bool>? takesStream)
    {
        var entries = takesStream is null ? null : LetterLines.Decode(letter, context.Encoders);
        if (takesStream is null || entries is null) return (letter, []);

        var taken = LetterStreams.List(letter).Where(takesStream).ToHashSet();
        var streams = entries.ByStream(entries.All)
            .ToLookup(places => taken.Contains(LateLines.Hash(entries[places[0]].Stream)));
        return (Cut(streams[true]).FirstOrDefault(), Cut(streams[false]));

        DeadLetter[] Cut(IEnumerable<int[]> parts) =>
            LetterLines.Cut(letter, entries, [.. parts.SelectMany(places => places).Order()]);
    }

    private async ValueTask CommitAsync(Batch batch, Resend resend)
    {
        if (batch.Revised.Count == 0) return;
        await spool.CommitAsync(
            new SpoolTransaction { Fragments = batch.Fragments, Revised = batch.Revised, Relabeled = batch.Relabeled },
            CancellationToken.None);

        foreach (var (lane, fragment) in batch.InDoubt) PutInDoubt(lane, fragment, resend.IsMoved);
        foreach (var fragment in batch.Fragments) resend.Stored?.Invoke(fragment);
        batch.Rejections.ForEach(lanes.NoteResent);
    }

    /// <summary>Records the doubt as the fragment's own progress, because the lane's send mark would put all earlier
    /// fragments in doubt too. But only the mark follows a fragment to another endpoint.</summary>
    private void PutInDoubt(LaneKey lane, Fragment fragment, bool isMoved)
    {
        var progress = new Dictionary<Fragment, FragmentProgress>
        {
            [fragment] = FragmentProgress.Create(EntryState.InDoubt),
        };
        if (!isMoved && FindTargets(lane).Contains(lane.Whole)) lanes.Progress.Note(lane, progress);
        else spool.NoteSending(lane, fragment.Id);
    }

    /// <summary>The contents of one transaction.</summary>
    private sealed class Batch
    {
        public List<Fragment> Fragments { get; } = [];

        public List<RevisedLetter> Revised { get; } = [];

        public List<RelabeledLetter> Relabeled { get; } = [];

        public List<(LaneKey Lane, Fragment Fragment)> InDoubt { get; } = [];

        public List<RefusedLetter> Rejections { get; } = [];

        public long Bytes { get; private set; }

        public void Add(RevisedLetter revised, DeadLetter sent, LetterDemotion demotion)
        {
            Revised.Add(revised);
            Bytes += sent.Body.Length;
            var lane = sent.Lane;
            if (sent.State != LetterState.Copy)
                Rejections.Add(new RefusedLetter(revised.Before.Letter.Lane, sent.Facts.Entries, sent.At));

            var relabeled = demotion.Demote(sent, Fragments);
            if (relabeled is not null)
            {
                Relabeled.Add(relabeled);
                return;
            }

            var key = new FragmentKey(lane.Destination, lane.Tenant, lane.Partition);
            Fragments.Add(new Fragment(key, [lane.Endpoint], sent.Facts, sent.Body) { Account = sent.Account });
            if (sent.IsInDoubt) InDoubt.Add((lane, Fragments[^1]));
        }
    }
}
