namespace Weir.Node.Deliver.Spool;

/// <summary>The number and size of a spool's dead letters, or a change of them. Sizes include
/// <see cref="DeadLetterTable.RowBytes"/>.</summary>
/// <param name="Letters">Without copies, like <paramref name="LetterBytes"/>.</param>
/// <param name="FileBytes">The bodies of letters and copies that are in <see cref="LetterFiles"/>.</param>
internal sealed record LetterTotals(long Letters, long LetterBytes, long Copies, long CopyBytes, long FileBytes)
{
    public static readonly LetterTotals None = new(0, 0, 0, 0, 0);

    public long Bytes => LetterBytes + CopyBytes;

    /// <param name="count">1 for a letter that is added, and -1 for one that is removed.</param>
    public LetterTotals Add(int count, long length, bool isCopy, bool hasFile)
    {
        var bytes = count * (length + DeadLetterTable.RowBytes);
        var counted = isCopy
            ? this with { Copies = Copies + count, CopyBytes = CopyBytes + bytes }
            : this with { Letters = Letters + count, LetterBytes = LetterBytes + bytes };
        return hasFile ? counted with { FileBytes = FileBytes + count * length } : counted;
    }
}
