using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Ports;

/// <summary>The durable positions of sources. A position is only committed together with its
/// lines, or after them.</summary>
public interface ISourcePositions
{
    /// <summary>Whether the storage had no positions when this process opened it.</summary>
    bool IsNew => false;

    /// <summary>Returns the position from which a source starts. Each run of its loop begins with this call, also after
    /// a fault.</summary>
    /// <remarks>First commits everything that earlier runs have sent, so that a restarted source reads nothing twice.
    /// Any checkpoints of earlier runs that are still incomplete are then discarded, because their lines were
    /// abandoned.</remarks>
    /// <returns>The committed position, or null if the source was never read.</returns>
    ValueTask<SourcePosition?> ResumeAsync(SourceKey source, CancellationToken cancel);

    /// <summary>Returns the last committed position, for inspection only. A source must start from
    /// <see cref="ResumeAsync"/>.</summary>
    /// <returns>Null if the source was never read.</returns>
    SourcePosition? Find(SourceKey source);

    /// <summary>All committed positions of a component.</summary>
    IReadOnlyList<SourcePosition> List(string component);

    /// <summary>The ids of all components that have positions, including components that no longer exist.</summary>
    IReadOnlyList<string> ListComponents() => [];

    /// <summary>Creates the checkpoint for a batch. Its position is committed with, or after, the last
    /// line of the batch.</summary>
    /// <exception cref="PositionLostException">Earlier lines were abandoned. This run must end, and the next run
    /// resumes before those lines.</exception>
    Checkpoint Begin(SourcePosition position);

    /// <summary>Registers a callback for each time that a position of the source becomes durable.</summary>
    /// <param name="committed">Called from any thread. It must not block.</param>
    void Notify(SourceKey source, Action committed);

    /// <summary>Removes the position of a source that does not exist any more, with the next commit.</summary>
    void Forget(SourceKey source);
}

/// <summary>Lines that a source had sent were abandoned before they reached the spool. The source restarts and reads
/// them again.</summary>
public sealed class PositionLostException(SourceKey source)
    : Exception($"lines of {source.Key} were abandoned downstream of {source.Component}; they will be read again");
