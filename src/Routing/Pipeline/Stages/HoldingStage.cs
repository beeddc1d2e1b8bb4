namespace Weir.Routing.Pipeline.Stages;

/// <summary>A stage that holds entries from one batch to the next, and can hand them to another instance.</summary>
/// <remarks>Its timeout goes by <see cref="StageBatch.Silence"/>. It releases overdue entries after it has taken the
/// lines of a batch, because a stream with a line in the batch is not silent.</remarks>
internal abstract class HoldingStage : Stage
{
    /// <summary>Adds the entries that it holds now, each with the <see cref="HeldEntry.Resume"/> of its first line.
    /// They stay the stage's.</summary>
    public abstract void ListHeld(List<HeldEntry> entries);

    /// <summary>Takes over an entry that an earlier instance held. Its wait starts again.</summary>
    /// <param name="silence">As <see cref="StageBatch.Silence"/>.</param>
    /// <returns>False if the stage already has an entry of that stream.</returns>
    public abstract bool TryResume(HeldEntry entry, long silence);
}
