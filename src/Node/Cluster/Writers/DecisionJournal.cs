using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Writers;

/// <summary>The persistent actor of a writer. It journals each decision that comes in force, this writer's own and
/// those of others, and brings them back at a start.</summary>
/// <remarks>Decisions are in force without it. When its database fails it stops, is started again, and stores what it
/// has missed.</remarks>
internal sealed class DecisionJournal(string id, Decisions decisions, JournalHealth health)
    : UntypedPersistentActor, IWithTimers
{
    /// <summary>Decisions between two snapshots, and so about the most that a start replays.</summary>
    public const int SnapshotEvery = 10_000;

    /// <summary>A larger decision, such as one with a month of ledger totals, counts as several.</summary>
    private const int DecisionBytes = 1024;

    private static readonly TimeSpan RestartMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestartMax = TimeSpan.FromSeconds(15);

    /// <summary>The backlog reports of one round arrive one by one.</summary>
    private static readonly TimeSpan GatherFor = TimeSpan.FromSeconds(1);

    private readonly IActorRef _self = Context.Self;
    private readonly StoredDecisions _stored = new();
    private readonly Dictionary<string, ClusterDecision> _reports = []; // by subject; they wait for a shared event
    private long _extraSinceSnapshot; // what events count for beyond their sequence numbers
    private long _snapshotAt; // the sequence number of the last attempt
    private long _keptAt; // and of the last snapshot that is stored
    private int _pending; // events that are being written

    /// <summary>Is answered with itself when all that is in force by now is stored.</summary>
    public sealed record Flush : INoSerializationVerificationNeeded;

    private sealed record Queued(Flush Flush) : INoSerializationVerificationNeeded;

    private sealed record StoreReports : INoSerializationVerificationNeeded;

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId => id;

    public static Props CreateSupervisedProps(string id, Decisions decisions, JournalHealth health) =>
        BackoffSupervisor.Props(Backoff.OnStop(
            Props.Create(() => new DecisionJournal(id, decisions, health)), "events", RestartMin, RestartMax,
            randomFactor: 0.2, maxNrOfRetries: -1));

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case ClusterDecision decision:
                _extraSinceSnapshot += decision.CalculateSize() / DecisionBytes;
                _stored.TryAdd(decision);
                break;
            case ClusterDecisions reports:
                _extraSinceSnapshot += reports.Decisions.Count;
                foreach (var decision in reports.Decisions) _stored.TryAdd(decision);
                break;
            case SnapshotOffer { Snapshot: ClusterDecisions snapshot } offer:
                _keptAt = _snapshotAt = offer.Metadata.SequenceNr;
                foreach (var decision in snapshot.Decisions) _stored.TryAdd(decision);
                break;
            case RecoveryCompleted:
                _stored.MergeInto(decisions);
                decisions.Changed += Post;
                var missed = decisions.All.Where(_stored.IsNews).ToList();
                foreach (var decision in missed) Post(decision);
                health.NoteRecovered(isComplete: missed.Count == 0);
                SnapshotIfDue();
                break;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case ClusterDecision decision when _stored.IsNews(decision):
                Store(decision);
                break;
            case StoreReports:
                WriteReports();
                break;
            case SaveSnapshotSuccess saved:
                DeleteUpTo(_keptAt);
                _keptAt = saved.Metadata.SequenceNr;
                break;
            // Akka logs a failed snapshot or deletion. The events are still there, and the next one tries again.
            case ClusterDecision or DeleteMessagesSuccess or DeleteSnapshotsSuccess: break;
            case Flush flush: // it may have waited for the recovery, and so be ahead of what that has posted
                Self.Forward(new Queued(flush));
                break;
            case Queued(var flush):
                var asker = Sender;
                WriteReports();
                DeferAsync(flush, _ => asker.Tell(flush));
                break;
            default: Unhandled(message); break;
        }
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        _stored.MergeInto(decisions); // the revocations before a damaged event still count
        health.NoteFailure(reason);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        health.NoteFailure(cause);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        health.NoteFailure(cause);
        Context.Stop(Self);
    }

    protected override void PostStop()
    {
        decisions.Changed -= Post;
        base.PostStop();
    }

    private void Store(ClusterDecision decision)
    {
        var subject = Decisions.SubjectOf(decision);
        var isReport = BacklogReports.IsUpdate(decision, _stored.Find(subject));
        _stored.TryAdd(decision);
        if (!isReport)
        {
            _extraSinceSnapshot += decision.CalculateSize() / DecisionBytes;
            Write(decision);
            return;
        }

        // An outage changes the backlogs of all hosts at once.
        _reports[subject] = decision;
        if (!Timers.IsTimerActive(nameof(StoreReports))) ScheduleReports(GatherFor);
    }

    private void WriteReports()
    {
        if (_reports.Count == 0) return;
        Write(new ClusterDecisions { Decisions = { _reports.Values } });
        _extraSinceSnapshot += _reports.Count;
        _reports.Clear();
        ScheduleReports(BacklogReports.StoreEvery);
    }

    private void ScheduleReports(TimeSpan delay) =>
        Timers.StartSingleTimer(nameof(StoreReports), new StoreReports(), delay);

    private void Write(object journalEvent)
    {
        _pending++;
        PersistAsync(journalEvent, _ =>
        {
            health.NoteStored();
            if (--_pending == 0) SnapshotIfDue();
        });
    }

    private void SnapshotIfDue()
    {
        if (LastSequenceNr - _snapshotAt + _extraSinceSnapshot < SnapshotEvery) return;
        _extraSinceSnapshot = 0;
        _snapshotAt = LastSequenceNr;
        SaveSnapshot(_stored.CreateSnapshot());
    }

    /// <summary>Keeps the previous snapshot and the events after it. So the first snapshot deletes nothing, and release
    /// 0.2, which reads only events, can still be restored after an upgrade.</summary>
    private void DeleteUpTo(long previous)
    {
        if (previous == 0) return;
        DeleteMessages(previous);
        DeleteSnapshots(new SnapshotSelectionCriteria(previous - 1));
    }

    private void Post(ClusterDecision decision) => _self.Tell(decision, ActorRefs.NoSender);
}
