using Grpc.Core;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Exchanges decisions with other writers directly over gRPC, where gossip would be too late. It fetches their
/// decisions before this writer serves anybody, and sends them urgent ones, such as a new token, a revocation, a tenant
/// limit or a rollout.</summary>
internal sealed class DecisionSync(
    Membership member, HostSide side, WriterCluster cluster, Decisions decisions, KnownWriters writers,
    WriterKeys keys, JournalHealth journal, IProcessLog log, TimeProvider time)
{
    /// <summary>After this wait, a writer with a founding token starts alone. Any other new writer reports a fault and
    /// keeps waiting.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <summary>How long a stop tries to store the decisions. It allows for a restart of the journal after a broken
    /// connection.</summary>
    private static readonly TimeSpan StoreAtStopWithin = TimeSpan.FromSeconds(8);

    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(2));

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private volatile bool _isLate;

    private enum Reply { None, Self, Incomplete, Complete }

    /// <summary>Completes when the writer may serve.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The fault of a new writer that cannot fetch the decisions from any other writer; otherwise
    /// null.</summary>
    public Fault? Trouble =>
        _isLate && !Ready.IsCompleted ? FleetFaults.DecisionsMissing.Create() with { Since = _startedAt } : null;

    /// <summary>All other writers that are not forgotten, including those that are down.</summary>
    public IEnumerable<KnownWriter> OtherWriters => writers.All
        .UnionBy(
            cluster.Members.Select(one => new KnownWriter { Id = one.Id, Name = one.Address, Address = one.Address }),
            one => one.Id)
        .Where(one => one.Id != member.Id && !one.IsForgotten);

    /// <summary>Whether a new writer can rely on the decisions of this one.</summary>
    public async Task<bool> HasDecisionsAsync()
    {
        await journal.Tried;
        return Ready.IsCompleted || (member.Stored.FirstStart == FirstStart.Done && journal.Trouble is null);
    }

    public async Task LoadAsync(CancellationToken cancel)
    {
        await journal.Tried.WaitAsync(cancel);
        var start = member.Stored.FirstStart;
        for (var (round, began) = (1, time.GetTimestamp()); !await TryFetchAsync(start, cancel); round++)
        {
            var isLate = time.GetElapsedTime(began) >= WaitMax;
            if (isLate && start == FirstStart.Founding)
            {
                log.Write(LogSeverity.Warn, "cluster", "no other writer has sent the cluster's decisions, so this one "
                    + "starts without them; unless the cluster is new, it accepts revoked hosts until it meets one");
                break;
            }

            if (isLate && !_isLate && FleetFaults.DecisionsMissing.Create() is var fault)
                log.Write(LogSeverity.Warn, "cluster", fault.Message, new LogField("code", fault.Code));
            _isLate = isLate;
            await Task.Delay(Pause.Delay(round), time, cancel);
        }

        // Store the decisions first: an operator may remove the other writers as soon as this one is ready.
        while (journal.Trouble is null && !await cluster.FlushAsync()) cancel.ThrowIfCancellationRequested();
        if (start != FirstStart.Done) side.Store(stored => stored.FirstStart = FirstStart.Done);
        _ready.TrySetResult();

        // Announce a new writer over gRPC. If the actor port is blocked, gossip would never tell the others of it.
        var own = decisions.Find($"writer/{member.Id}");
        if (start != FirstStart.Done && own is not null) await PublishAsync([own]).WaitAsync(cancel);
    }

    /// <summary>Makes sure that the next start finds the decisions, unless the database is down.</summary>
    public async Task StoreAtStopAsync(JournalDatabase database)
    {
        var began = time.GetTimestamp();
        while (journal.HasRecovered && time.GetElapsedTime(began) < StoreAtStopWithin)
        {
            if (journal.Trouble is not null)
            {
                var ping = Task.Run(database.PingAsync).WaitAsync(Pause.Max, time);
                await ping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!ping.IsCompletedSuccessfully) return;
            }

            if (await cluster.FlushAsync()) return;
        }
    }

    /// <summary>Stores decisions that are in effect on this writer, and sends them to every known writer.</summary>
    /// <returns>Whether the decisions are stored, and the names of the writers that will only learn them by
    /// gossip.</returns>
    public async Task<(bool IsStored, string[] Unreached)> PublishAsync(List<ClusterDecision> decided)
    {
        var storing = cluster.FlushAsync();
        var others = OtherWriters.Where(one => one.Address.Length > 0).ToList();
        var sent = await Task.WhenAll(others.Select(one => TrySendAsync(one.Address, decided)));
        return (await storing, [.. others.Where((_, i) => !sent[i]).Select(one => one.Name)]);
    }

    /// <returns>False if the writer should try again to fetch the decisions.</returns>
    private async Task<bool> TryFetchAsync(FirstStart start, CancellationToken cancel)
    {
        string[] others = [.. member.Addresses.Except([writers.Self.Address])];
        var fetchingKey = Task.WhenAll(others.Select(keys.FetchAsync));
        List<Reply> replies = [.. await Task.WhenAll(others.Select(address => FetchAsync(address, cancel)))];
        await fetchingKey;
        if (keys.IsLeftOut || start == FirstStart.Done || replies.Contains(Reply.Complete)) return true;
        // Start a new cluster only if every known address answers, and no writer has decisions. It is not enough that
        // only this writer itself answers, because the address may be a load balancer with other writers behind it.
        return start == FirstStart.Founding && !replies.Contains(Reply.None)
            && (replies.Count == 0 || replies.Contains(Reply.Incomplete));
    }

    private async Task<Reply> FetchAsync(string address, CancellationToken cancel)
    {
        using var silent = new CancellationTokenSource(AnswerWithin, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel, silent.Token);
        try
        {
            var reply = Reply.None;
            using var call = CreateClient(address).ReadDecisions(
                new Hello { Protocol = OfferLimits.Protocol }, cancellationToken: ended.Token);
            await foreach (var page in call.ResponseStream.ReadAllAsync(ended.Token))
            {
                if (page.Writer == member.Id) return Reply.Self;
                foreach (var decision in page.Decisions) decisions.Merge(decision);
                reply = page.IsComplete ? Reply.Complete : Reply.Incomplete;
                silent.CancelAfter(AnswerWithin);
            }

            return reply;
        }
        catch (RpcException)
        {
            cancel.ThrowIfCancellationRequested();
            return Reply.None;
        }
    }

    private async Task<bool> TrySendAsync(string address, List<ClusterDecision> decided)
    {
        try
        {
            foreach (var page in Decisions.Paginate(decided))
            {
                await CreateClient(address).MergeDecisionsAsync(
                    new ClusterDecisions { Decisions = { page } },
                    deadline: (time.GetUtcNow() + AnswerWithin).UtcDateTime);
            }

            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    private Peers.PeersClient CreateClient(string address) => new(side.Calls.ChannelTo(address).Grpc);
}
