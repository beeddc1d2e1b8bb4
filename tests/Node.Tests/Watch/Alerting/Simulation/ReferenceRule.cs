namespace Weir.Node.Tests.Watch.Alerting.Simulation;

/// <summary>A log line, and what became of it. Times are seconds since the start of the simulation.</summary>
internal sealed class SimulatedLine(int writtenAt, int host, string app, string text)
{
    public int WrittenAt => writtenAt;

    public int Host => host;

    public string App => app;

    public string Text => text;

    public int ReadAt { get; set; } = int.MaxValue;

    /// <summary>When its host's next report reached an evaluator.</summary>
    public int ReportedAt { get; set; } = int.MaxValue;

    /// <summary>It was read, but its count may have gone with a process that was killed.</summary>
    public bool IsLost { get; set; }
}

internal enum RuleKind { Threshold, Short, Ratio, Absence }

/// <summary>A rule as plain code over a list of lines. It knows no hosts, buckets, limits or restarts.</summary>
internal sealed record ReferenceRule(RuleKind Kind, string App, int Window, int For = 0)
{
    /// <summary>A window's edge is exact to one bucket, and a count takes a round or two to arrive.</summary>
    public const int Edge = 6;

    private const int Errors = 5;

    public string Name => $"{Kind}{For}{App}";

    public bool IsMonotone => Kind is RuleKind.Threshold or RuleKind.Short;

    public string Expression => Kind switch
    {
        RuleKind.Threshold => $"sum(count_over_time({{app=\"{App}\"}} |= \"error\" [{Window}s])) > {Errors}",
        RuleKind.Ratio => $"sum(rate({{app=\"{App}\"}} |= \"error\" [{Window}s])) "
            + $"/ sum(rate({{app=\"{App}\"}} [{Window}s])) > 0.25",
        RuleKind.Absence => $"absent_over_time({{app=\"{App}\"}} [{Window}s])",
        _ => $"app={App} panic",
    };

    public bool Matches(SimulatedLine line) => line.App == App && Kind switch
    {
        RuleKind.Threshold => line.Text == "error",
        RuleKind.Short => line.Text == "panic",
        _ => true,
    };

    public int GetTime(SimulatedLine line) => Kind == RuleKind.Short ? line.ReadAt : line.WrittenAt;

    /// <param name="lines">Those that match.</param>
    /// <param name="isSure">True: wherever the edges of the window fall. False: for some edges.</param>
    /// <returns>For each second up to <paramref name="end"/>, whether the condition holds.</returns>
    public bool[] Evaluate(IEnumerable<SimulatedLine> lines, int end, bool isSure)
    {
        var (all, errors) = (new int[end + Edge + 1], new int[end + Edge + 1]);
        foreach (var line in lines.Where(line => GetTime(line) < all.Length))
        {
            all[GetTime(line)]++;
            if (line.Text == "error") errors[GetTime(line)]++;
        }

        for (var i = 1; i < all.Length; i++) (all[i], errors[i]) = (all[i] + all[i - 1], errors[i] + errors[i - 1]);
        var edge = isSure ? Edge : -Edge;
        return [.. Enumerable.Range(0, end).Select(now => Kind switch
        {
            RuleKind.Threshold => Count(errors, now, edge) > Errors,
            RuleKind.Short => Count(all, now, edge) > 0,
            RuleKind.Ratio => Count(errors, now, edge) * 4 > Count(all, now, -edge),
            _ => Count(all, now, -edge) == 0,
        })];
    }

    /// <param name="sums">The lines up to each second.</param>
    /// <param name="edge">Narrows the window at both ends.</param>
    private int Count(int[] sums, int now, int edge) =>
        sums.ElementAtOrDefault(now - edge) - sums.ElementAtOrDefault(now - Window + edge);
}
