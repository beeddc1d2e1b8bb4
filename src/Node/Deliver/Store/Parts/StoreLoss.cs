using Weir.Node.Deliver.Store.Search;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>The period in which the whole store may lack lines, because its file was replaced or is not open. Damage
/// within one part is <see cref="StorePart.HasLostLines"/>. Times are ns since the epoch.</summary>
/// <param name="From">The start of the lines that could not be recovered; 0 if it is unknown.</param>
/// <param name="To">The inclusive end of the missing lines; 0 if no line is missing.</param>
/// <param name="ReplacedAt">When the current file replaced a damaged one.</param>
/// <param name="RecoversBefore">Pushes with lower ids are still being recovered; 0 if none are.</param>
internal sealed record StoreLoss(long From, long To, long ReplacedAt, long RecoversBefore)
{
    /// <summary>The <see cref="DamagedFile.ReadFingerprint"/> of the damaged file that this loss accounts for; 0 if
    /// it is unknown.</summary>
    public long ReplacedFile { get; init; }

    public bool IsClosed { get; init; }

    /// <summary>Counts how often this process has closed the file.</summary>
    public int Generation { get; init; }

    public bool IsRecovering => RecoversBefore > 0;

    /// <summary>The lost period as text, such as "before 2026-01-31 08:00:00 UTC"; null if no line is
    /// missing.</summary>
    public string? Period => To == 0 ? null
        : From == 0 ? $"before {SearchProgress.Format(To)}"
        : $"between {SearchProgress.Format(From)} and {SearchProgress.Format(To)}";

    public StoreLoss Add(long oldest, long newest) => this with
    {
        From = Math.Max(0, To == 0 ? oldest : Math.Min(From, oldest)),
        To = Math.Max(1, Math.Max(To, newest)),
    };

    /// <param name="to">The exclusive end of the queried period.</param>
    /// <returns>Null if the period is not affected.</returns>
    public string? Describe(long from, long to)
    {
        if (IsClosed) return "the store is not open";
        if (IsRecovering && from <= ReplacedAt)
            return $"the store was damaged, and is still recovering lines before {SearchProgress.Format(ReplacedAt)}";
        return To > 0 && from <= To && to > From ? $"the store was damaged, and may lack lines {Period}" : null;
    }
}
