namespace Weir.Node.Deliver.Spool;

/// <summary>How much the spool may store: the configured size, or less when the disk has too little space.</summary>
/// <remarks>One thread at a time measures. Any thread reads.</remarks>
internal sealed class SpoolBudget(SpoolOptions options, SpoolEvents events)
{
    private long _bytesMax = options.BytesMax;

    public long BytesMax => Volatile.Read(ref _bytesMax);

    /// <summary>True while the disk has no space for the configured size.</summary>
    public bool IsReduced => BytesMax < options.BytesMax;

    /// <summary>Free disk space now.</summary>
    public long DiskFree => new DriveInfo(options.Directory).AvailableFreeSpace;

    /// <summary>Recomputes the budget from the free disk space, which other programs also change.</summary>
    /// <param name="held">Disk space that the spool uses now.</param>
    public void Measure(long held)
    {
        var wasReduced = IsReduced;
        // Never go below the size of one commit. If the disk has less space, the write fails with a disk-full error.
        var share = Math.Max((long)((DiskFree + held) * options.DiskShareMax), SpoolOptions.BytesMin);
        Volatile.Write(ref _bytesMax, Math.Min(options.BytesMax, share));
        if (IsReduced && !wasReduced) events.BudgetReduced(options.BytesMax, BytesMax);
        else if (wasReduced && !IsReduced) events.BudgetWhole(BytesMax);
    }
}
