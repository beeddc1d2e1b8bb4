namespace Weir.Routing.Pipeline.Stages;

/// <summary>A stage that holds entries from one batch to the next, and can hand them to another instance.</summary>
internal abstract class HoldingStage : Stage
{
    /// <summary>Adds the entries that it holds now. They stay the stage's.</summary>
    public abstract void ListHeld(List<HeldEntry> entries);

    /// <summary>Takes over an entry that an earlier instance held. Its wait starts again.</summary>
    /// <param name="elapsed">As <see cref="StageBatch.Elapsed"/>.</param>
    /// <returns>False if the stage already has an entry of that stream.</returns>
    public abstract bool TryResume(HeldEntry entry, long elapsed);
}
