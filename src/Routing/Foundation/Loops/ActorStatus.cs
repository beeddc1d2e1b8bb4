namespace Weir.Routing.Foundation.Loops;

public enum ActorState : byte
{
    Running,

    /// <summary>The actor has faulted, and is waiting for its restart.</summary>
    Restarting,

    /// <summary>The actor was asked to stop, and has not ended yet.</summary>
    Stopping,
}

/// <param name="Cause">Type and message of the exception.</param>
public sealed record ActorFault(DateTimeOffset At, string Cause);

/// <summary>A snapshot of an actor's state, with all actors below it.</summary>
/// <param name="Since">The time of the actor's last start, or of its fault while it waits for a restart.</param>
/// <param name="Restarts">Number of faults. Each is followed by a restart.</param>
/// <param name="LastFault">Null if the actor has never faulted.</param>
/// <param name="Children">Ordered by kind and name.</param>
public sealed record ActorStatus(
    string Name, string Kind, ActorState State, DateTimeOffset Since, int Restarts, ActorFault? LastFault,
    IReadOnlyList<ActorStatus> Children);
