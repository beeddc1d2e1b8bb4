namespace Weir.Node.Deliver.Spool;

/// <summary>Changes of the counts in memory that a transaction causes. They are applied after the commit and
/// dropped when it fails.</summary>
internal sealed class SpoolChange
{
    /// <summary>Per lane and fragment: +1 when the lane needs it, -1 when it is acknowledged.</summary>
    public List<(SpoolLane Lane, int Fragments, int Length, long Entries)> Lanes { get; } = [];

    /// <summary>Per fragment: +1 when it is added, -1 when nobody needs it any more.</summary>
    public List<(long Id, int Fragments, int Length)> Fragments { get; } = [];

    /// <summary>Routes and lanes that the transaction created. They are removed again when it fails.</summary>
    public List<Route> NewRoutes { get; } = [];

    public List<(Route Route, SpoolLane Lane)> NewLanes { get; } = [];

    /// <summary>The totals of all dead letters after the transaction.</summary>
    public LetterTotals Letters { get; set; } = LetterTotals.None;

    /// <summary>The <see cref="LetterFiles"/> to delete if the transaction fails.</summary>
    public List<long> NewFiles { get; } = [];

    /// <summary>The <see cref="LetterFiles"/> to delete after the commit.</summary>
    public List<long> RemovedFiles { get; } = [];

    /// <summary>The disk had no room for a letter's file.</summary>
    public bool IsDiskFull { get; set; }

    public int DiscardedLetters { get; set; }

    public long DiscardedEntries { get; set; }
}
