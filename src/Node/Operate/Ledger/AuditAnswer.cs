using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Ledger;

/// <summary>The result of an audit: how the lines in the endpoints differ from the lines sent to them.</summary>
/// <param name="Streams">The number of streams that were compared.</param>
/// <param name="Lines">The number of lines that were compared, counted once for each endpoint.</param>
/// <param name="Problems">What could not be compared, and why.</param>
/// <param name="DepartedLines">Lines that departed hosts delivered, in any stream. They cannot be compared.</param>
/// <param name="HiddenLines">Lines that were not found, but are so old that Loki shows them only after it has flushed
/// them.</param>
/// <param name="AskAgainAt">When all hidden lines will be visible. Null if there are none.</param>
/// <param name="OverdueLines">Lines that were not compared because the time ran out.</param>
/// <param name="CountedLines">Lines that were compared only by count, not by timestamp. Null if unknown.</param>
/// <param name="OpenLines">Lines that were not compared because they cannot be distinguished from lines read
/// later.</param>
/// <param name="SharedLines">Lines that were not compared because departed hosts seem to have sent to the same
/// streams.</param>
internal sealed record AuditAnswer(
    DateTimeOffset Since, DateTimeOffset Until, int Streams, long Lines, IReadOnlyList<AuditFinding> Findings,
    IReadOnlyList<string> Problems, long DepartedLines = 0, long HiddenLines = 0, DateTimeOffset? AskAgainAt = null,
    long OverdueLines = 0, long? CountedLines = null, long OpenLines = 0, long SharedLines = 0)
{
    /// <summary>The entries of <see cref="Problems"/> that each name one absent node.</summary>
    public IReadOnlyList<string> Absences { get => field ?? []; init; }

    /// <summary>The result for each host, the worst first.</summary>
    public IReadOnlyList<AuditedHost> Hosts { get => field ?? []; init; }

    /// <param name="results">One result for each endpoint and tenant.</param>
    /// <param name="problems">All problems of the audit, including those in the results.</param>
    public static AuditAnswer Create(
        DateTimeOffset since, DateTimeOffset until, IReadOnlyList<AuditResult> results, IEnumerable<string> problems)
    {
        var all = problems.Distinct().ToList();
        var overdue = results.Sum(result => result.OverdueLines);
        if (overdue > 0)
        {
            all.Add($"the time ran out before {overdue} lines were compared: raise --timeout, or audit less "
                + "with a filter or --since");
        }

        var lines = results.Sum(result => result.Lines);
        if (lines == 0 && all.Count == 0) all.Add("no line could be compared; run the audit again in the next hour");
        var findings = results.SelectMany(result => result.Findings)
            .OrderBy(finding => finding.Hour).ThenBy(finding => finding.Labels, StringComparer.Ordinal);
        return SeparateHidden(new AuditAnswer(since, until, Streams: 0, lines, [.. findings], all)
        {
            OverdueLines = overdue,
            CountedLines = results.Sum(result => result.CountedLines),
            OpenLines = results.Sum(result => result.OpenLines),
            SharedLines = results.Sum(result => result.SharedLines),
        });
    }

    public int GetExitCode()
    {
        if (Findings.Count > 0) return ExitCodes.Failed;
        return Problems.Count > 0 ? ExitCodes.Undecided : ExitCodes.Done;
    }

    /// <summary>Whether all selected lines of the period were compared.</summary>
    public bool IsComplete() => Problems.Count == 0 && DepartedLines + OpenLines + SharedLines == 0;

    private static AuditAnswer SeparateHidden(AuditAnswer answer)
    {
        var askAgainAt = answer.Findings.Max(finding => finding.HiddenUntil);
        if (askAgainAt is null) return answer;
        var hidden = answer.Findings.Where(finding => finding.HiddenUntil is not null).Sum(finding => finding.Lacking);
        var problem = $"{hidden} lines cannot be checked yet, because Loki shows lines with old timestamps only after "
            + $"it has flushed them. Any dead letters and discarded lines among them (see {CommandCatalogue.Ledger}) "
            + "will then count as lacking, and need no second audit. "
            + $"For the others, run the audit again after {askAgainAt:u} "
            + $"(in {Amount.Time(askAgainAt.Value - answer.Until)}), with --since {answer.Since:s}Z";
        return answer with
        {
            Findings = [.. answer.Findings.Where(finding => finding.HiddenUntil is null)],
            Problems = [.. answer.Problems, problem],
            Lines = answer.Lines - hidden, HiddenLines = hidden, AskAgainAt = askAgainAt,
        };
    }
}
