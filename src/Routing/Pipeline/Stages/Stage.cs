namespace Weir.Routing.Pipeline.Stages;

/// <summary>One step of a pipeline, which processes all live entries of a batch. It does no I/O, awaits nothing, reads
/// no clock, and should not allocate per line.</summary>
/// <remarks>A stateless stage is shared by all sources, and is called from any thread. A stateful stage gives each
/// source its own instance. Locks and counters that sources share are used once per batch.</remarks>
public abstract class Stage
{
    /// <summary>Whether the stage holds lines that a later batch will complete or release.</summary>
    public virtual bool HoldsLines => false;

    /// <summary>The earliest <see cref="Protocol.Batches.Entry.Resume"/> among held lines;
    /// <see cref="long.MaxValue"/> without any.</summary>
    public virtual long EarliestHeld => long.MaxValue;

    /// <summary>Returns the instance for one source. A stateless stage returns itself.</summary>
    public virtual Stage Instantiate() => this;

    /// <summary>Changes, drops or adds live entries. A stage that holds lines is also called for an empty batch. It
    /// then releases the lines whose wait is over, or all of them if <see cref="StageBatch.Ending"/> is set.</summary>
    public abstract void Apply(StageBatch batch);
}
