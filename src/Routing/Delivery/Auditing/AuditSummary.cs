using Weir.Protocol.Time;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Adds up the verdicts about the hours of one endpoint and tenant. Pure.</summary>
internal sealed class AuditSummary
{
    private readonly List<AuditedHour> _surplus = [];
    private readonly List<AuditedHour> _altered = [];
    private readonly bool _readsAll;

    /// <param name="departedLines">The number of lines that hosts delivered before they left the fleet. They explain a
    /// surplus of up to this size.</param>
    /// <param name="sharesServer">Pushes go to the server that is queried, and so not through a relay.</param>
    public AuditSummary(List<AuditedHour> hours, bool readsAll, long departedLines, bool sharesServer)
    {
        _readsAll = readsAll;

        // Find the hours that may contain lines of an earlier hour, which a relay has given new timestamps.
        var restamped = hours
            .Where(hour => !sharesServer && hour.Verdict?.Outcome is HourOutcome.Surplus or HourOutcome.Altered)
            .ToLookup(hour => hour.Key.Labels, hour => hour.Key.Hour);
        foreach (var hour in hours.Where(hour => hour.Verdict is not null))
            Add(hour, mayBeMoved: restamped[hour.Key.Labels].Any(later => later > hour.Key.Hour));

        if (SurplusLines > departedLines) return;
        SharedLines = _surplus.Sum(hour => hour.Sent.All.Lines);
        _surplus.Clear();
    }

    /// <summary>The hours with a shortfall or proven duplicates.</summary>
    public List<AuditedHour> Differing { get; } = [];

    /// <summary>The number of lines that were compared.</summary>
    public long Lines { get; private set; }

    /// <inheritdoc cref="AuditResult.CountedLines"/>
    public long CountedLines { get; private set; }

    /// <inheritdoc cref="AuditResult.OpenLines"/>
    public long OpenLines { get; private set; }

    /// <inheritdoc cref="AuditResult.SharedLines"/>
    public long SharedLines { get; }

    private long SurplusLines => _surplus.Sum(hour => hour.Verdict!.Value.Lines);

    /// <param name="failure">The error of a failed query; empty if none failed.</param>
    public IEnumerable<string> ListProblems(string failure)
    {
        if (failure.Length > 0) yield return failure;
        if (_readsAll && CountedLines > 0)
            yield return $"the timestamps of {Amount.Of(CountedLines, "line")} could not be read, only their count";
        if (_surplus.Count > 0)
        {
            yield return $"it has {Amount.Of(SurplusLines, "line")} more than were sent, in {Name(_surplus)}, so a "
                + "loss or duplicates there cannot be ruled out. Likely causes are another sender with the same "
                + "labels, such as Promtail or Alloy in the hour of a takeover, a relay, or storage that was restored "
                + "or replaced. Give each sender a label of its own, or use --since to audit only later hours";
        }

        if (_altered.Count > 0)
        {
            yield return $"its lines have other timestamps or labels than were sent, in {Name(_altered)}, so they "
                + "cannot be compared. The likely cause is a relay: set use_incoming_timestamp = true there. "
                + "Otherwise, other lines have taken the place of lost ones";
        }
    }

    private static string Name(List<AuditedHour> hours)
    {
        var latest = hours.MaxBy(hour => hour.Key.Hour)!;
        var more = hours.Count > 1 ? $" and {Amount.Of(hours.Count - 1, "other hour")} of this or other streams" : "";
        return $"{latest.Key.Labels} in the hour from {UnixNanoseconds.ToTime(latest.Sent.Start):u}{more}";
    }

    private void Add(AuditedHour hour, bool mayBeMoved)
    {
        var verdict = hour.Verdict!.Value;
        var (outcome, lines) = verdict;
        var sent = hour.Sent.All.Lines;
        if (verdict.Doubled > 0 || (outcome == HourOutcome.Shortfall && !mayBeMoved))
        {
            Differing.Add(hour);
            Lines += sent;
            return;
        }

        switch (outcome)
        {
            case HourOutcome.Equal or HourOutcome.Open:
                Lines += lines;
                OpenLines += sent - lines;
                if (verdict.IsCountOnly) CountedLines += lines;
                break;
            case HourOutcome.Surplus:
                _surplus.Add(hour);
                break;
            default:
                _altered.Add(hour);
                break;
        }
    }
}
