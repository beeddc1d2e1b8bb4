using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Ports;

/// <summary>The durable positions of sources. A position is only committed together with its
/// lines, or after them.</summary>
public interface ISourcePositions
{
    /// <summary>The storage had no position when this process opened it.</summary>
    bool IsNew => false;

    /// <summary>Where a source starts. Each run of its loop begins with this call, also after a fault.</summary>
    /// <remarks>
    /// It first makes durable what earlier runs have sent, so that a restarted source reads nothing twice. Checkpoints
    /// of earlier runs that are incomplete after that are forgotten, because their lines were given up.
    /// </remarks>
    /// <returns>The committed position; null: the source was never read.</returns>
    ValueTask<SourcePosition?> ResumeAsync(SourceKey source, CancellationToken cancel);

    /// <summary>The last committed position, to look at. A source starts from <see cref="ResumeAsync"/>.</summary>
    /// <returns>Null: the source was never read.</returns>
    SourcePosition? Find(SourceKey source);

    /// <summary>All committed positions of a component.</summary>
    IReadOnlyList<SourcePosition> List(string component);

    /// <summary>The ids of all components that have positions, including components that no longer exist.</summary>
    IReadOnlyList<string> ListComponents() => [];

    /// <summary>Creates the checkpoint for a batch. Its position is committed with, or after, the last
    /// line of the batch.</summary>
    /// <exception cref="PositionLostException">Earlier lines were given up. This run has to end, and the next one
    /// resumes before them.</exception>
    Checkpoint Begin(SourcePosition position);

    /// <summary>Has a source told that a position of it has become durable.</summary>
    /// <param name="committed">Called from any thread, each time. It must not wait.</param>
    void Notify(SourceKey source, Action committed);

    /// <summary>Removes the position of a source that does not exist any more, with the next commit.</summary>
    void Forget(SourceKey source);
}

/// <summary>Lines that a source had sent were given up. The source restarts and reads them again.</summary>
public sealed class PositionLostException(SourceKey source)
    : Exception($"lines of {source.Key} were abandoned downstream of {source.Component}; they will be read again");
