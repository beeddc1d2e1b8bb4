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
internal sealed class DecisionJournal(string id, Decisions decisions, JournalHealth health) : UntypedPersistentActor
{
    private static readonly TimeSpan RestartMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestartMax = TimeSpan.FromSeconds(15);

    private readonly IActorRef _self = Context.Self;
    private readonly Dictionary<string, ClusterDecision> _stored = [];

    /// <summary>Is answered with itself when all that is in force by now is stored.</summary>
    public sealed record Flush : INoSerializationVerificationNeeded;

    private sealed record Queued(Flush Flush) : INoSerializationVerificationNeeded;

    public override string PersistenceId => id;

    /// <summary>The journal has few events, and no snapshots.</summary>
    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public static Props CreateSupervisedProps(string id, Decisions decisions, JournalHealth health) =>
        BackoffSupervisor.Props(Backoff.OnStop(
            Props.Create(() => new DecisionJournal(id, decisions, health)), "events", RestartMin, RestartMax,
            randomFactor: 0.2, maxNrOfRetries: -1));

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case ClusterDecision decision:
                if (IsNews(decision)) _stored[Decisions.SubjectOf(decision)] = decision;
                decisions.Merge(decision);
                break;
            case RecoveryCompleted:
                decisions.Changed += Post;
                var missed = decisions.All.Where(IsNews).ToList();
                foreach (var decision in missed) Post(decision);
                health.NoteRecovered(isComplete: missed.Count == 0);
                break;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case ClusterDecision decision when IsNews(decision):
                _stored[Decisions.SubjectOf(decision)] = decision;
                PersistAsync(decision, _ => health.NoteStored());
                break;
            case ClusterDecision: break;
            case Flush flush: // it may have waited for the recovery, and so be ahead of what that has posted
                Self.Forward(new Queued(flush));
                break;
            case Queued(var flush):
                var asker = Sender;
                DeferAsync(flush, _ => asker.Tell(flush));
                break;
            default: Unhandled(message); break;
        }
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => health.NoteFailure(reason);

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

    private bool IsNews(ClusterDecision decision) =>
        Decisions.Wins(decision, _stored.GetValueOrDefault(Decisions.SubjectOf(decision)));

    private void Post(ClusterDecision decision) => _self.Tell(decision, ActorRefs.NoSender);
}
