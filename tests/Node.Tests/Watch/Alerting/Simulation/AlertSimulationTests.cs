using Weir.Support;
using Xunit.Abstractions;
using static Weir.Node.Tests.Watch.Alerting.Simulation.FleetSimulation;

namespace Weir.Node.Tests.Watch.Alerting.Simulation;

/// <summary>Compares the messages of a disturbed fleet with rules that simply see all lines.</summary>
[Trait("Kind", "Slow")]
public sealed class AlertSimulationTests(ITestOutputHelper output)
{
    /// <summary>From a line to its message: a report, its repeat and an evaluation.</summary>
    private const int Delay = 20;

    /// <summary>What missing counts may add.</summary>
    private const int Doubt = 120;

    private static readonly int Seeds = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 300 : 6;

    private int _incidents, _firings, _resolutions;

    [Fact]
    public void Every_incident_is_announced_and_nothing_else_is_without_naming_missing_counts()
    {
        Fuzz.Run(Seeds, random =>
        {
            var run = new FleetSimulation(random);
            run.Run();
            foreach (var rule in Rules)
            {
                var lines = run.Lines.FindAll(rule.Matches);
                var notices = run.Notices.FindAll(notice => notice.Alert.Name == rule.Name);
                var failure = CheckIncidents(run, rule, lines, notices).Concat(CheckNotices(run, rule, lines, notices))
                    .FirstOrDefault();
                Assert.True(failure is null, $"{rule.Name}: {failure}\n{string.Join('\n', run.Events)}\n"
                    + string.Join('\n', notices.Select(it => (it.At, it.ActiveAt, it.FiredAt, it.ResolvedAt))));
            }
        });

        output.WriteLine($"{Seeds} seeds: {_incidents} incidents, {_firings} firings, {_resolutions} resolutions");
        Assert.InRange(Math.Min(_incidents, _resolutions), 10 * Seeds, int.MaxValue);
    }

    /// <returns>The start of each time in which the condition holds for at least <paramref name="seconds"/>.</returns>
    private static IEnumerable<int> ListStarts(bool[] holds, int seconds) =>
        Enumerable.Range(1, holds.Length - seconds - 1)
            .Where(at => !holds[at - 1] && !holds.AsSpan(at, seconds + 1).Contains(false));

    /// <returns>When messages could be sent for that many seconds.</returns>
    private static int AddSendingTime(FleetSimulation run, int from, int seconds)
    {
        for (var left = seconds; from < End && left > 0; from++) left = run.IsMute[from] ? seconds : left - 1;
        return from;
    }

    /// <summary>Leaves out the lines that the evaluator is known to go without: those that a kill has lost, and those
    /// on a missing host that had not matched the rule within its window.</summary>
    /// <param name="matchedAfter">The host must also have matched within the window before this time.</param>
    private static IEnumerable<SimulatedLine> ListExpected(
        FleetSimulation run, ReferenceRule rule, List<SimulatedLine> lines, int now, int matchedAfter)
    {
        var unreported = lines.Where(one => one.WrittenAt <= now && one.ReportedAt > now).ToLookup(one => one.Host);
        var unrelated = unreported.Where(host =>
        {
            var outage = run.Outages.Find(one => one.Host == host.Key && one.Until >= host.First().WrittenAt);
            var since = Math.Max(Math.Min(outage?.From ?? now, now), matchedAfter) - rule.Window;
            return !lines.Exists(line => line.Host == host.Key && !line.IsLost && line.ReportedAt <= now
                && rule.GetTime(line) > since + 2 * ReferenceRule.Edge);
        }).Select(host => host.Key).ToHashSet();
        return lines.Where(line => !line.IsLost && (line.ReportedAt <= now || !unrelated.Contains(line.Host)));
    }

    private IEnumerable<string> CheckIncidents(
        FleetSimulation run, ReferenceRule rule, List<SimulatedLine> lines, List<Notice> notices)
    {
        var possible = rule.Evaluate(lines, End, isSure: false);
        var kept = lines.FindAll(line => !line.IsLost && line.ReadAt == line.WrittenAt);
        var timely = rule.Evaluate(kept.Where(line => line.ReportedAt - line.ReadAt <= 2 * Step), End, isSure: true);
        if (!rule.IsMonotone)
        {
            // It has to hold with and without the missing lines, for the longest delay and within one term.
            var length = Doubt + Delay + rule.Window;
            var whole = rule.Evaluate(lines, End, isSure: true);
            bool[] holds = [.. whole.Select((one, at) => one && timely[at] && !run.Terms.Contains(at)
                && !run.Outages.Exists(outage => outage.Until == at))];
            return ListStarts(holds, length).Select(start => Expect(start, start + length, isNew: false))
                .OfType<string>();
        }

        // After a long calm, an alert that was only held must be announced again.
        var lasts = rule.For > 0 ? rule.For + Delay : 0;
        var prompt = ListStarts(timely, lasts).Select(start => Expect(
            start, start + lasts, isNew: start > 400 && !possible.AsSpan(start - 400, 370).Contains(true)));
        var late =
            from host in kept.GroupBy(line => line.Host)
            from start in ListStarts(rule.Evaluate(host, End, isSure: true), lasts)
            let reportedAt = host.Where(line => line.ReadAt <= start + lasts).Max(line => line.ReportedAt)
            select Expect(start, Math.Max(start + lasts, reportedAt), isNew: false);
        return prompt.Concat(late).OfType<string>();

        string? Expect(int start, int knownAt, bool isNew)
        {
            _incidents++;
            var firings = notices.FindAll(notice => notice.ResolvedAt is null);
            var deadline = AddSendingTime(run, knownAt, Delay);
            var earlier = firings.FindAll(notice => notice.At <= deadline);
            if (earlier.Count >= 2 && earlier[^2].At + GroupInterval > knownAt)
                deadline = AddSendingTime(run, Math.Max(deadline, earlier[^2].At + GroupInterval), Delay);
            var from = start - Delay - (isNew ? Delay : rule.For);
            var isKnown = !isNew && notices.FindLast(notice => notice.At < from) is { ResolvedAt: null };
            return isKnown || deadline >= End || firings.Exists(notice => notice.At >= from && notice.At <= deadline)
                ? null : $"the incident at {start} was not announced by {deadline}";
        }
    }

    private IEnumerable<string> CheckNotices(
        FleetSimulation run, ReferenceRule rule, List<SimulatedLine> lines, List<Notice> notices)
    {
        foreach (var (notice, i) in notices.Select((notice, i) => (notice, i)))
        {
            if (notice.ResolvedAt is { } resolvedAt)
            {
                _resolutions++;
                var expected = ListExpected(run, rule, lines, resolvedAt, notice.FiredAt);
                if (notice.Alert.IsRemoved || i == 0 || notices[i - 1].ResolvedAt is not null)
                    yield return $"the end at {resolvedAt} follows no firing, or says that the rule was removed";
                if (rule.Evaluate(expected, End, isSure: true)[resolvedAt]
                    && rule.Evaluate(lines, End, isSure: true)[resolvedAt])
                    yield return $"it was resolved at {resolvedAt}, while the reference fires";
                continue;
            }

            _firings++;
            var isExplained = notice.Alert.Annotations.ContainsKey("missing_counts")
                || HasFired(lines) || HasFired(ListExpected(run, rule, lines, notice.FiredAt, 0));
            if (!isExplained) yield return $"it fired at {notice.FiredAt} without the reference or missing counts";

            bool HasFired(IEnumerable<SimulatedLine> seen) => rule.Evaluate(seen, End, isSure: false)
                .AsSpan(Math.Max(notice.ActiveAt, 0)..(notice.FiredAt + 1)).Contains(true);
        }

        var isOver = !rule.Evaluate(lines, End, isSure: false).AsSpan(^100).Contains(true);
        if (isOver && notices.LastOrDefault() is { ResolvedAt: null }) yield return "it was never resolved";
    }
}
