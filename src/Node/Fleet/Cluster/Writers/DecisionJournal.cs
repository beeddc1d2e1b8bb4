using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The persistent actor of a writer. It journals each decision that takes effect, whichever writer made it,
/// and restores the decisions at startup.</summary>
/// <remarks>Decisions take effect without this actor. When the database fails, the actor is restarted and stores what
/// it has missed. A database can also lose confirmed writes in a failover, so the actor counts its rows periodically,
/// and replaces missing ones with a snapshot.</remarks>
internal sealed class DecisionJournal(JournalDatabase database, Decisions decisions, JournalHealth health)
    : UntypedPersistentActor, IWithTimers
{
    /// <summary>The number of decisions between two snapshots, and so roughly the most that a start replays.</summary>
    public const int SnapshotEvery = 10_000;

    /// <summary>A large decision, such as one with ledger totals, brings the next snapshot closer: it counts as one
    /// more decision for each full block of this many bytes.</summary>
    private const int DecisionBytes = 1024;

    private static readonly TimeSpan RestartMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestartMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan VerifyEvery = TimeSpan.FromMinutes(1);

    /// <summary>How long the backlog reports of hosts are collected, so that those arriving together are stored as one
    /// event.</summary>
    private static readonly TimeSpan GatherFor = TimeSpan.FromSeconds(1);

    private readonly IActorRef _self = Context.Self;
    private readonly StoredDecisions _stored = new();
    private readonly Dictionary<string, ClusterDecision> _reports = []; // backlog reports to store, by subject
    private long _extraSinceSnapshot; // extra weight of large events since the last snapshot
    private long _snapshotAt; // sequence number of the last snapshot attempt
    private long _keptAt; // sequence number of the last stored snapshot
    private long _gaps; // unused sequence numbers after the last stored snapshot, found at the recovery
    private long _replayed;
    private int _pending; // events that are being written
    private volatile bool _isRecovered;

    /// <summary>The actors that wait for the snapshot that replaces lost rows. Null unless that snapshot is being
    /// saved.</summary>
    private List<IActorRef>? _repair;

    /// <summary>Asks the actor to store all current decisions. The reply is another <see cref="Flush"/>, once they are
    /// stored.</summary>
    public sealed record Flush : INoSerializationVerificationNeeded;

    private sealed record Queued(Flush Flush) : INoSerializationVerificationNeeded;

    private sealed record StoreReports : INoSerializationVerificationNeeded;

    private sealed record Verify : INoSerializationVerificationNeeded;

    /// <param name="Asker">The sender of the <see cref="Flush"/>; null for the periodic check.</param>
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
            // A decision that is already stored and a successful deletion need no action. A failed snapshot or deletion
            // goes to the default case, and Akka logs it. The events are then still stored, and the next snapshot tries
            // again.
            case ClusterDecision or DeleteMessagesSuccess or DeleteSnapshotsSuccess: break;
            case Flush flush: // requeue it behind the decisions that the recovery has posted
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
        // If an event is damaged, apply the decisions that were read before it. After a timeout, apply nothing yet,
        // because the next attempt can read the whole journal.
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

    /// <summary>Reports a failed ping. Akka's plugins retry silently while they cannot connect at startup.</summary>
    private void NotePing(Task ping)
    {
        if (ping.Exception?.InnerException is { } failure && !_isRecovered) health.NoteRecoveryFailure(failure);
    }

    /// <summary>Replays a decision. A revocation takes effect at once, because no later event undoes it and the
    /// recovery may stall.</summary>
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

    /// <summary>Stops the actor. After its restart, it stores the decisions that the journal lacks.</summary>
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

        // Collect backlog reports into one event, because an outage changes the backlogs of all hosts at once.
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

    /// <summary>Deletes the events that the previous snapshot covers and all older snapshots, but keeps the previous
    /// snapshot and the later events. The first snapshot thus deletes nothing.</summary>
    private void DeleteUpTo(long previous)
    {
        if (previous == 0) return;
        DeleteMessages(previous);
        DeleteSnapshots(new SnapshotSelectionCriteria(previous - 1));
    }

    private void Post(ClusterDecision decision) => _self.Tell(decision, ActorRefs.NoSender);
}
