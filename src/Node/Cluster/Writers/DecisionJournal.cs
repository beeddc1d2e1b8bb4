using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Writers;

/// <summary>The persistent actor of a writer. It journals each decision that comes in force, this writer's own and
/// those of others, and brings them back at a start.</summary>
/// <remarks>Decisions are in force without it. When its database fails it stops, is started again, and stores what it
/// has missed. A database can also lose confirmed writes in a failover, so the actor counts its rows from time to time,
/// and replaces missing ones with a snapshot.</remarks>
internal sealed class DecisionJournal(JournalDatabase database, Decisions decisions, JournalHealth health)
    : UntypedPersistentActor, IWithTimers
{
    /// <summary>Decisions between two snapshots, and so about the most that a start replays.</summary>
    public const int SnapshotEvery = 10_000;

    /// <summary>A larger decision, such as one with a month of ledger totals, counts as several.</summary>
    private const int DecisionBytes = 1024;

    private static readonly TimeSpan RestartMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestartMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan VerifyEvery = TimeSpan.FromMinutes(1);

    /// <summary>The backlog reports of one round arrive one by one.</summary>
    private static readonly TimeSpan GatherFor = TimeSpan.FromSeconds(1);

    private readonly IActorRef _self = Context.Self;
    private readonly StoredDecisions _stored = new();
    private readonly Dictionary<string, ClusterDecision> _reports = []; // by subject; they wait for a shared event
    private long _extraSinceSnapshot; // what events count for beyond their sequence numbers
    private long _snapshotAt; // the sequence number of the last attempt
    private long _keptAt; // and of the last snapshot that is stored
    private long _gaps; // sequence numbers after that snapshot that had no event at the recovery
    private long _replayed;
    private int _pending; // events that are being written
    private volatile bool _isRecovered;

    /// <summary>Those who wait for the snapshot that replaces lost rows; null unless it is being saved.</summary>
    private List<IActorRef>? _repair;

    /// <summary>Is answered with itself when the database has all that is in force by now.</summary>
    public sealed record Flush : INoSerializationVerificationNeeded;

    private sealed record Queued(Flush Flush) : INoSerializationVerificationNeeded;

    private sealed record StoreReports : INoSerializationVerificationNeeded;

    private sealed record Verify : INoSerializationVerificationNeeded;

    /// <param name="Asker">Has sent a <see cref="Flush"/>.</param>
    private sealed record Verified(long LostRows, IActorRef? Asker) : INoSerializationVerificationNeeded;

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId => database.Id;

    public static Props CreateSupervisedProps(JournalDatabase database, Decisions decisions, JournalHealth health) =>
        BackoffSupervisor.Props(Backoff.OnStop(
            Props.Create(() => new DecisionJournal(database, decisions, health)), "events", RestartMin, RestartMax,
            randomFactor: 0.2, maxNrOfRetries: -1));

    protected override void PreStart()
    {
        health.NoteRecoveryStarted();
        if (!health.HasRecovered) _ = Task.Run(database.PingAsync).ContinueWith(NotePing, TaskScheduler.Default);
    }

    protected override void OnRecover(object message)
    {
        health.NoteProgress();
        switch (message)
        {
            case SnapshotOffer { Snapshot: ClusterDecisions snapshot } offer:
                _keptAt = _snapshotAt = offer.Metadata.SequenceNr;
                foreach (var decision in snapshot.Decisions) Replay(decision);
                return;
            case RecoveryCompleted:
                CompleteRecovery();
                return;
            case ClusterDecision decision:
                _extraSinceSnapshot += decision.CalculateSize() / DecisionBytes;
                Replay(decision);
                break;
            case ClusterDecisions reports:
                _extraSinceSnapshot += reports.Decisions.Count;
                foreach (var decision in reports.Decisions) Replay(decision);
                break;
        }

        _replayed++;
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
                NoteSnapshot(saved.Metadata.SequenceNr);
                break;
            case Verify:
                StartVerifying(asker: null);
                break;
            case Verified { LostRows: <= 0 } verified:
                verified.Asker?.Tell(new Flush());
                break;
            case Verified verified:
                Repair(verified);
                break;
            case Status.Failure unverified:
                Fail(unverified.Cause);
                break;
            case SaveSnapshotFailure unrepaired when _repair is not null:
                Fail(unrepaired.Cause);
                break;
            // Akka logs a failed snapshot or deletion. The events are still there, and the next one tries again.
            case ClusterDecision or DeleteMessagesSuccess or DeleteSnapshotsSuccess: break;
            case Flush flush: // it may have waited for the recovery, and so be ahead of what that has posted
                Self.Forward(new Queued(flush));
                break;
            case Queued(var flush):
                var asker = Sender;
                WriteReports();
                DeferAsync(flush, _ => StartVerifying(asker));
                break;
            default: Unhandled(message); break;
        }
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        // The decisions before a damaged event still count. After a timeout, the next attempt can read the rest.
        if (!JournalDatabase.IsTimeout(reason)) _stored.MergeInto(decisions);
        health.NoteRecoveryFailure(reason);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        health.NoteFailure(cause);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Fail(cause);

    protected override void PostStop()
    {
        decisions.Changed -= Post;
        base.PostStop();
    }

    /// <summary>Akka's plugins report nothing while they cannot connect at their start: they only try again.</summary>
    private void NotePing(Task ping)
    {
        if (ping.Exception?.InnerException is { } failure && !_isRecovered) health.NoteRecoveryFailure(failure);
    }

    /// <summary>No later event undoes a revocation, so it need not wait for a recovery that may stall.</summary>
    private void Replay(ClusterDecision decision)
    {
        if (_stored.TryAdd(decision) && Decisions.IsRevocation(decision)) decisions.Merge(decision);
    }

    private void CompleteRecovery()
    {
        _isRecovered = true;
        _gaps = LastSequenceNr - _keptAt - _replayed;
        _stored.MergeInto(decisions);
        decisions.Changed += Post;
        var missed = decisions.All.Where(_stored.IsNews).ToList();
        foreach (var decision in missed) Post(decision);
        health.NoteRecovered(isComplete: missed.Count == 0);
        SnapshotIfDue();
        Timers.StartPeriodicTimer(nameof(Verify), new Verify(), VerifyEvery);
    }

    private void StartVerifying(IActorRef? asker)
    {
        var snapshot = _keptAt;
        var lastEvent = LastSequenceNr;
        var expected = lastEvent - snapshot - _gaps + (snapshot > 0 ? 1 : 0);
        Task.Run(() => database.CountRowsAsync(snapshot, lastEvent))
            .PipeTo(Self, success: rows => new Verified(expected - rows, asker));
    }

    private void Repair(Verified verified)
    {
        if (_repair is null)
        {
            _repair = [];
            health.NoteLoss(verified.LostRows);
            database.CloseIdleConnections();
            SaveAll();
        }

        if (verified.Asker is not null) _repair.Add(verified.Asker);
    }

    private void NoteSnapshot(long sequenceNr)
    {
        if (sequenceNr > _keptAt) DeleteUpTo(_keptAt);
        _keptAt = Math.Max(_keptAt, sequenceNr);
        _gaps = 0;
        if (_repair is null || sequenceNr != _snapshotAt) return;
        foreach (var asker in _repair) asker.Tell(new Flush());
        _repair = null;
    }

    /// <summary>The next life of the actor compares the journal with the decisions in force.</summary>
    private void Fail(Exception cause)
    {
        health.NoteFailure(cause);
        Context.Stop(Self);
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
        if (LastSequenceNr - _snapshotAt + _extraSinceSnapshot >= SnapshotEvery) SaveAll();
    }

    private void SaveAll()
    {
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
