namespace Weir.Routing.Pipeline.Stages;

/// <summary>A stage that holds entries from one batch to the next, and can hand them to another instance.</summary>
/// <remarks>Timeouts are measured with <see cref="StageBatch.Silence"/>. The stage releases overdue entries only after
/// it has processed a batch, because a stream with a line in that batch is not silent.</remarks>
internal abstract class HoldingStage : Stage
{
    /// <summary>Adds the currently held entries to the list, each with the <see cref="HeldEntry.Resume"/> of its first
    /// line. The stage still owns them.</summary>
    public abstract void ListHeld(List<HeldEntry> entries);

    /// <summary>Takes over an entry that an earlier instance of the stage held. The entry's timeout starts
    /// again.</summary>
    /// <param name="silence">The current <see cref="StageBatch.Silence"/>.</param>
    /// <returns>False if the stage already has an entry of that stream.</returns>
    public abstract bool TryResume(HeldEntry entry, long silence);
}
