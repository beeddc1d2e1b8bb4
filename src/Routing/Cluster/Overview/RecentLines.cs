using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>The outcomes of the lines of the last hours, on all nodes.</summary>
/// <param name="Sources">The ledger's rows, one for each source component.</param>
public sealed record RecentLines(DateTimeOffset Since, DateTimeOffset Until, IReadOnlyList<LedgerBalance> Sources)
{
    /// <summary>The same counts by signal; empty if the caller has only <see cref="Sources"/>.</summary>
    internal IReadOnlyList<SignalBalance> Signals { get; init; } = [];

    /// <summary>Some nodes did not answer, so their lines are missing.</summary>
    internal bool IsPartial { get; init; }

    /// <summary>The number of hosts that were forgotten with a backlog. Like all departed hosts, they are not in the
    /// totals.</summary>
    internal int ForgottenBacklogs { get; init; }

    // Omits Prometheus sources: samples are not lines, and their number would swamp the total.
    private List<LedgerBalance> OfLines =>
        [.. Sources.Where(one => one.Key?.StartsWith("prometheus.", StringComparison.Ordinal) != true)];

    internal LedgerBalance AddUp() => LedgerView.Sum(OfLines).SeparateBranches() with { Key = null, Node = null };

    /// <summary>A sentence for when nothing is wrong.</summary>
    /// <param name="isAllDelivered">Whether there is no backlog, in spools or in the broker.</param>
    public string Describe(bool isAllDelivered) => Describe(isAllDelivered, hasUnverified: false);

    /// <param name="hasUnverified">An endpoint may not have stored what it has accepted.</param>
    internal string Describe(bool isAllDelivered, bool hasUnverified)
    {
        var fates = DescribeFates(isAllDelivered, hasUnverified);
        if (ForgottenBacklogs == 0) return fates;
        return $"The backlog of {Amount.Of(ForgottenBacklogs, "forgotten host")} was discarded. On the running nodes, "
            + char.ToLowerInvariant(fates[0]) + fates[1..];
    }

    private string DescribeFates(bool isAllDelivered, bool hasUnverified)
    {
        var signals = Signals.Where(one => one.Total.Read.Lines > 0).ToList();
        var lines = signals.Count > 0 ? signals.ConvertAll(one => one.Total)
            : OfLines.ConvertAll(source => source.SeparateBranches());
        var (read, time) = (lines.Sum(one => one.Read.Lines), Amount.Time(Until - Since));
        var sources = lines.Select(one => one.Key);
        if (read <= 0) return $"Nothing was read in the last {time}, and no problem is known.";
        List<string> fates = [hasUnverified ? "sent" : "delivered"];
        var dropped = lines.SelectMany(one => one.Dropped).ToList();
        if (dropped.Exists(one => !Losses.IsLoss(one.Reason))) fates.Add("dropped by your rules");
        var branches = lines.SelectMany(one => one.Branches ?? []).Select(drop => drop.Destination).Distinct().ToList();
        if (branches.Count > 0)
            fates.Add(branches is [var only] ? $"filtered out of the branch to {only}" : "filtered out of a branch");
        // The ledger counts whole hours, so it can still include a loss that is no longer a problem.
        fates.AddRange(dropped.Where(one => Losses.IsLoss(one.Reason)).Concat(lines.SelectMany(one => one.Missed))
            .Select(one => $"dropped as {one.Reason}").Distinct());
        if (lines.Exists(one => one.Discarded.Lines > 0)) fates.Add("discarded by an operator");
        if (!isAllDelivered || lines.Exists(one => one.Waiting.Lines > 0)) fates.Add("in transit");
        var last = fates.Count > 1 ? $" or {fates[^1]}" : "";
        var (unit, amount) = signals.Count > 0 ? (signals[0].Signal[..^1], SignalBalance.DescribeRead(signals))
            : (Counted.One(sources), Counted.Of(read, sources));
        return (read == 1 ? $"The only {unit} of the last {time} is " : $"All {amount} of the last {time} are ")
            + $"{string.Join(", ", fates.Take(Math.Max(fates.Count - 1, 1)))}{last}"
            + (hasUnverified ? ", but some deliveries are unverified." : ".");
    }
}
