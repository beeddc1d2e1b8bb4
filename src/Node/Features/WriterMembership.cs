namespace Weir.Node.Features;

/// <summary>The Akka cluster of writers, as one writer sees it.</summary>
/// <param name="Leader">Id of the leader; "" while there is none.</param>
/// <param name="Members">The members, oldest first. Empty until this writer has joined.</param>
internal sealed record WriterMembership(string Leader, IReadOnlyList<WriterStatus> Members);

/// <summary>A member of the Akka cluster.</summary>
/// <param name="Address">Host and port of its actor system.</param>
/// <param name="Status">joining, weakly_up, up, leaving, exiting or down.</param>
/// <param name="IsReachable">False while the failure detector of any member suspects it.</param>
internal sealed record WriterStatus(string Id, string Address, string Status, bool IsReachable)
{
    /// <summary>The node's name; its id while the name is not known.</summary>
    public string Name { get; init; } = Id;
}
