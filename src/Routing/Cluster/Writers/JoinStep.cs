namespace Weir.Routing.Cluster.Writers;

/// <summary>Why a writer needs a new actor system.</summary>
internal enum RestartReason
{
    /// <summary>The split-brain resolver has downed the writer, or Akka has ended its actor system for another
    /// reason.</summary>
    Downed,

    /// <summary>The cluster did not accept the writer in time.</summary>
    JoinTimedOut,

    /// <summary>The writer should be in another cluster than the one that this actor system has tried.</summary>
    OtherCluster,

    /// <inheritdoc cref="JoinFacts.HasNewKey"/>
    NewKey,

    /// <inheritdoc cref="JoinFacts.NeedsOtherFamily"/>
    OtherFamily,

    /// <inheritdoc cref="JoinFacts.HasHandedOver"/>
    HandedOver,
}

/// <summary>What <see cref="ClusterJoin"/> asks its driver to do.</summary>
internal abstract record JoinStep
{
    private JoinStep()
    {
    }

    /// <param name="Seeds">Actor addresses of members of one cluster. Never the writer's own: Akka founds a cluster
    /// if that is the first seed.</param>
    public sealed record Join(IReadOnlyList<string> Seeds) : JoinStep;

    /// <summary>Start a cluster with this writer as its only member.</summary>
    public sealed record Found : JoinStep;

    /// <summary>End the actor system, and start another.</summary>
    public sealed record Restart(RestartReason Reason) : JoinStep;

    /// <param name="Duration">The longest wait; a change of the members ends it earlier. Infinite only for a full
    /// member that has no writer to ask.</param>
    public sealed record Wait(TimeSpan Duration) : JoinStep;
}
