using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Status;

internal sealed record AlertSummary(
    string Name, string State, string? Check = null, Dictionary<string, string>? Annotations = null,
    string? Example = null, IReadOnlyList<string>? Commands = null);

/// <summary>The part of <c>/api/v1/alerts</c> that <c>weir status</c> mentions.</summary>
internal sealed record FiringAlerts(IReadOnlyList<AlertSummary> Alerts)
{
    private const int NamesMax = 5, FindingsMax = 3;

    /// <summary>Reads the node's alerts. The list is empty if the node runs without alerting.</summary>
    public static async Task<FiringAlerts> ReadAsync(AdminClient client, CancellationToken cancel)
    {
        try
        {
            return await client.GetAsync<FiringAlerts>("/api/v1/alerts", cancel);
        }
        catch (AdminRefusalException)
        {
            return new FiringAlerts([]);
        }
    }

    /// <summary>Returns the caption that is printed before an alert's example log line.</summary>
    /// <param name="check">The host check that raised the alert; null if the alert is not from a host check.</param>
    public static string NameExample(string? check) => check is null ? "Example" : "Its log";

    /// <summary>Prints an alert's example line and remedy, which follow its summary.</summary>
    public static void PrintAdvice(string? check, string? example, string remedy, Screen screen)
    {
        if (example?.Length > 0) screen.WriteWrapped($"{NameExample(check)}: {example}", prefix: "  ");
        if (remedy.Length > 0) ProblemText.PrintRemedy(RemedySyntax.ListSteps(remedy), screen);
    }

    /// <summary>Prints the first findings of the host checks in full.</summary>
    /// <param name="isFirst">Whether nothing was printed before. The empty line then goes below each finding instead of
    /// above it.</param>
    /// <returns>The other alerts.</returns>
    public FiringAlerts PrintFindings(Screen screen, bool isFirst)
    {
        var findings = Alerts.Where(alert => alert is { State: "firing", Check: not null, Annotations: not null })
            .OrderByDescending(alert => alert.Check == "down").Take(FindingsMax).ToList();
        foreach (var finding in findings)
        {
            var texts = finding.Annotations!;
            if (!isFirst) screen.WriteLine();
            screen.WriteWrapped(texts.GetValueOrDefault("summary", finding.Name), Tone.Bad);
            var remedy = screen.CompleteRemedy(texts.GetValueOrDefault("remedy", ""), finding.Commands);
            PrintAdvice(finding.Check, finding.Example, remedy, screen);
            if (isFirst) screen.WriteLine();
        }

        return new FiringAlerts([.. Alerts.Where(alert => !findings.Contains(alert))]);
    }

    /// <param name="printed">The problems that were already printed. Alerts named after their codes are skipped as
    /// duplicates.</param>
    public void Print(IReadOnlyList<Problem> printed, Screen screen)
    {
        var codes = printed.Select(problem => problem.Code).ToHashSet();
        var firing = Alerts.Where(alert => alert.State == "firing" && !codes.Contains(alert.Name)).ToList();
        if (firing.Count == 0) return;
        var names = firing.CountBy(alert => alert.Name)
            .Select(same => same.Value > 1 ? $"{same.Key} ({same.Value})" : same.Key).ToList();
        var text = $"{Amount.Of(firing.Count, "alert is", "alerts are")} firing: "
            + $"{string.Join(", ", names.Take(NamesMax))}{(names.Count > NamesMax ? " and others" : "")}. "
            + $"See {screen.Suggest("weir alerts")}.";
        screen.WriteLine();
        foreach (var line in ProblemText.Wrap(Readable.Line(text), screen.Width)) screen.WriteLine(line, Tone.Bad);
    }
}
