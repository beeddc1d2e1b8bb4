using System.Diagnostics.CodeAnalysis;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Starts rollouts, advances their waves and sends hosts their files, while this writer has the
/// <see cref="RolloutSingleton"/>. At rest, it sleeps until a managed host or a decision changes.</summary>
/// <remarks>It waits until the whole journal is read, because a partial journal can show a finished rollout as
/// running.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "A call may come until the listener closes; nothing is held.")]
internal sealed class RolloutCoordinator(
    RolloutLog history, DecisionSync sync, JournalHealth journal, RevisionStore store, RevisionSync revisions,
    IProcessLog log, TimeProvider time)
{
    private const int OrdersAtOnce = 128;

    private static readonly TimeSpan StepGapMin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _deciding = new(1, 1);
    private readonly Signal _changed = new();
    private volatile Members? _members;
    private object? _singleton;
    private long _activatedAt;
    private long _startedHere;
    private (long Id, ManagedRollout Rollout)? _current;

    public bool IsActive => Volatile.Read(ref _singleton) is not null;

    /// <summary>The name of a host that runs a later rollout than this writer knows; null if there is none.</summary>
    public string? HostAhead { get; private set; }

    public void Activate(object singleton)
    {
        (_activatedAt, _startedHere) = (time.GetTimestamp(), 0);
        Volatile.Write(ref _singleton, singleton);
        Wake();
    }

    /// <summary>Ends this writer's role as coordinator, but only if <paramref name="singleton"/> is the actor that
    /// activated it last. The singleton of an earlier actor system may stop after its successor has started.</summary>
    public void Deactivate(object singleton) => Interlocked.CompareExchange(ref _singleton, null, singleton);

    public void Wake() => _changed.Set();

    /// <returns>Null if this writer is not the coordinator.</returns>
    public async Task<ChangeAnswer?> ChangeAsync(ChangeRequest request, CancellationToken cancel)
    {
        if (!IsActive || _members is not { } members) return null;
        if (!journal.HasRecovered)
        {
            return new ChangeAnswer
            {
                Problem = "the coordinating writer has not read the earlier rollouts from its database: repair the "
                    + $"database or stop that writer, then try again; see {CommandCatalogue.Status}",
            };
        }

        await _deciding.WaitAsync(cancel);
        try
        {
            var answer = request.HasPause ? new() { Rollout = history.DraftPause(request.Pause, request.Author) }
                : request.Apply is null ? DraftRollback(request) : await DraftApplyAsync(request, members);
            if (!request.HasPause) _startedHere = answer.Rollout.Id;
            if (answer.Rollout.Equals(history.Latest)) return answer;
            var (isStored, unreached) = await DecideAsync(answer.Rollout);
            if (!isStored)
                answer.Warnings.Add($"the change is not in the writer's database yet; see {CommandCatalogue.Status}");
            foreach (var writer in unreached)
            {
                answer.Warnings.Remove(DescribeMissingFiles(writer));
                answer.Warnings.Add($"the writer {writer} is unreachable, and its hosts do not get the change until it "
                    + "reaches another one");
            }

            return answer;
        }
        catch (InvalidDataException rejected)
        {
            return new ChangeAnswer { Problem = rejected.Message };
        }
        finally
        {
            _deciding.Release();
        }
    }

    public async Task RunAsync(Participation cluster, CancellationToken cancel)
    {
        _members = cluster.Members;
        while (true)
        {
            var isBusy = IsActive && journal.HasRecovered && await StepAsync(cluster, cancel);
            await Task.Delay(StepGapMin, time, cancel);
            await _changed.WaitAsync(isBusy ? RetryAfter : Timeout.InfiniteTimeSpan, time, cancel);
        }
    }

    private static string DescribeMissingFiles(string writer) =>
        $"the writer {writer} has not stored the revision yet; it will fetch it from the others";

    private ChangeAnswer DraftRollback(ChangeRequest request)
    {
        var record = history.DraftRollback(request.Rollback, request.Author);
        string[] warnings = record.IsRollback && record.Revision == record.PreviousRevision
            ? [$"the hosts keep their last good revision; another {CommandCatalogue.ConfigRollback} goes further back"]
            : [];
        return record.IsCancelled || store.Find(record.Revision) is not null
            ? new ChangeAnswer { Rollout = record, Warnings = { warnings } }
            : throw new InvalidDataException("the coordinating writer lacks the files of revision "
                + $"{Revision.Shorten(record.Revision)}; apply its folder instead");
    }

    private async Task<ChangeAnswer> DraftApplyAsync(ChangeRequest request, Members members)
    {
        var revision = new Revision(request.Apply.Files);
        var answer = new ChangeAnswer { Rollout = history.DraftApply(revision.Id, request.Author, request.TrialMs) };
        (answer.Rollout.ConsentMs, answer.Rollout.Controls) = (request.ConsentMs, request.Controls);
        answer.Warnings.Add((await revisions.DistributeAsync(revision)).Select(DescribeMissingFiles));
        // Start no rollout if the revision is already applied and healthy: a CI job may apply it after every commit.
        if (history.Latest is { State: RolloutState.Complete } latest && latest.Revision == revision.Id
            && HostAhead is null && !members.All.Any(host => host.State.Managed?.Failure.Length > 0
                || host.State.Faults.Any(fault => fault.Code == RolloutFaults.DropsEverything.Code)))
        {
            answer.Rollout = latest;
            answer.Warnings.Add("this revision is already applied");
        }

        return answer;
    }

    /// <returns>Whether another step is needed even if nothing changes.</returns>
    private async Task<bool> StepAsync(Participation cluster, CancellationToken cancel)
    {
        var hosts = cluster.Members.All;
        RolloutRecord? record;
        ManagedRollout? rollout = null;
        await _deciding.WaitAsync(cancel);
        try
        {
            HostAhead = hosts.FirstOrDefault(one => one.IsLive && history.IsUnknown(one.State.Managed?.Rollout ?? 0))
                ?.State.Name;
            record = history.Latest;
            if (record is not null)
            {
                rollout = GetRollout(record);
                if (!rollout.ReadFiles(record)) return true;
                record = await AdvanceAsync(rollout, record, hosts);
            }
        }
        finally
        {
            _deciding.Release();
        }

        var orders = hosts
            .Select(host =>
                (host.Id, Order: rollout?.FindOrder(record!, host) ?? ManagedRollout.FindConfirmation(host)))
            .Where(one => one.Order is not null).ToList();
        await Parallel.ForEachAsync(
            orders, new ParallelOptions { MaxDegreeOfParallelism = OrdersAtOnce, CancellationToken = cancel },
            async (one, stop) => await cluster.Requests.AskAsync(one.Id, new() { RunRevision = one.Order }, stop));
        return orders.Count > 0 || record?.State == RolloutState.Running;
    }

    private ManagedRollout GetRollout(RolloutRecord record)
    {
        if (_current is null || _current.Value.Id != record.Id)
        {
            _current = (record.Id, new(record.Revision, record.PreviousRevision, store.Find, history.IsUnknown)
            {
                FindRollbackConsentMs = history.FindRollbackConsentMs,
            });
        }

        return _current.Value.Rollout;
    }

    /// <returns>The record as it is now decided.</returns>
    private async Task<RolloutRecord> AdvanceAsync(
        ManagedRollout rollout, RolloutRecord record, IReadOnlyList<Member> hosts)
    {
        // A new coordinator waits before it advances a rollout, or reconnecting hosts would count as offline.
        var isSettled = record.Id == _startedHere
            || time.GetElapsedTime(_activatedAt) >= MembershipLimits.HeardAgainWithin;
        if (record.State != RolloutState.Running || !isSettled) return record;
        var hasHiddenHosts = Roster.Read(_members!).Awaited
            .Any(node => node is { IsWriter: false, Status: HostStatus.Unknown });
        var advanced = rollout.Advance(record, hosts, time.GetUtcNow(), hasHiddenHosts);
        if (!advanced.Equals(record)) await DecideAsync(advanced);
        return advanced;
    }

    /// <inheritdoc cref="DecisionSync.PublishAsync"/>
    private async Task<(bool IsStored, string[] Unreached)> DecideAsync(RolloutRecord record)
    {
        if (history.Latest is not { } before || (before.Id, before.State) != (record.Id, record.State))
        {
            var (severity, text) = record.State switch
            {
                RolloutState.Running => (LogSeverity.Info, "rollout started"),
                RolloutState.Complete => (LogSeverity.Info, "rollout complete"),
                _ => (LogSeverity.Warn, $"rollout rolled back: {record.Reason}"),
            };
            log.Write(severity, "cluster", text,
                new("rollout", record.Number), new("revision", Revision.Shorten(record.Revision)));
        }

        return await sync.PublishAsync([history.Decide(record)]);
    }
}
