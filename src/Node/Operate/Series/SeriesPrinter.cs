using System.Globalization;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Series;

/// <summary>Prints a series report. Progress and notes go to stderr, so stdout can be piped or pasted.</summary>
internal sealed class SeriesPrinter(Screen screen, TextWriter errors, bool isJson)
{
    private const string ClearLine = "\r\e[K";

    private readonly bool _isTerminal = errors == Console.Error && !Console.IsErrorRedirected;
    private bool _hasProgress;

    public void ShowProgress(SeriesProgress progress)
    {
        var left = Readable.Count((long)Math.Ceiling(progress.RemainingSeconds));
        var targets = progress.Targets > 0
            ? $"{progress.TargetsSeen} of {Amount.Of(progress.Targets, "target")}, " : "";
        if (_isTerminal) errors.Write($"{ClearLine}Observing: {targets}at most {left} s left");
        else if (!_hasProgress && progress.RemainingSeconds > 0) errors.WriteLine($"Observing for at most {left} s.");
        _hasProgress = true;
    }

    public void EndProgress()
    {
        if (_isTerminal && _hasProgress) errors.Write(ClearLine);
    }

    /// <returns>The exit code.</returns>
    public int Print(SeriesAnswer answer)
    {
        var isFound = answer.Drop is null ? answer.Groups.Count > 0 : answer.Drop.Rules.Count > 0;
        if (isJson) screen.Output.WriteLine(JsonText.Write(answer));
        else if (!isFound) errors.WriteLine(Readable.Line(DescribeNothing(answer)));
        else if (answer.Drop is { } drop) PrintRules(answer, drop);
        else PrintGroups(answer);
        foreach (var note in answer.Basis.Notes)
            errors.WriteLine(Readable.Line(screen.Caller.AddToMessage(note, [CommandCatalogue.Status])));
        foreach (var missing in answer.Basis.Missing)
            errors.WriteLine(Readable.Line($"weir: the result is partial: {missing}"));
        return answer.Basis.IsPartial ? ExitCodes.Undecided : isFound ? ExitCodes.Done : ExitCodes.Failed;
    }

    private string DescribeNothing(SeriesAnswer answer) =>
        answer.Basis.IsPartial ? "No matching series was seen, but not all were observed."
        : answer.Drop is { } drop ? $"No metric that is sent matches {drop.Regex}. It must match the whole name."
        : answer.Metric.Length > 0
            ? $"No series of {answer.Metric} was sent. {screen.Suggest("weir series")} lists the metrics."
        : "No series was sent.";

    private static string Format(double number, bool isEstimate) =>
        (isEstimate ? "~" : "") + number.ToString(number < 10 ? "0.#" : "#,0", CultureInfo.InvariantCulture);

    private static string Describe(SeriesAmount amount) => $"{Format(amount.Series, amount.IsEstimate)} series and "
        + $"{Format(amount.SamplesPerMinute, amount.IsRateEstimate)} samples a minute";

    private static string GetTitle(SeriesGroupAnswer group) => group.Destination
        + (group.Endpoint.Length > 0 ? $", endpoint {group.Endpoint}" : "")
        + (string.IsNullOrEmpty(group.Tenant) ? "" : $", tenant {group.Tenant}");

    private void PrintGroups(SeriesAnswer answer)
    {
        var showsLabels = answer is { Metric.Length: > 0, By: "metric" };
        foreach (var group in answer.Groups)
        {
            if (!ReferenceEquals(group, answer.Groups[0])) screen.WriteLine();
            var metric = answer.Metric.Length == 0 ? "" : $" of {(showsLabels ? group.Rows[0].Name : answer.Metric)}";
            screen.WriteLine($"{GetTitle(group)}: {Describe(group)}{metric}");
            screen.WriteLine();
            (showsLabels ? ListLabels(group) : ListRows(group, answer.By)).Print(screen);
        }

        if (answer.Groups.Any(group => group.IsEstimate || group.IsRateEstimate))
            errors.WriteLine("~ marks an estimate.");
        if (showsLabels)
        {
            errors.WriteLine("Keep labels that tell series apart: without them the series are duplicates, which breaks "
                + "rate(). Change the application, or drop the whole metric with --drop.");
        }
        else if (screen.Width is not null)
        {
            errors.WriteLine($"For the labels of a metric, run {screen.Suggest("weir series METRIC")}. "
                + "For a rule, add --drop METRIC.");
        }
    }

    private static TextTable ListRows(SeriesGroupAnswer group, string by)
    {
        var table = new TextTable(
            new Column(by.ToUpperInvariant()) { IsWhole = by == "metric" }, "SERIES", "SAMPLES/MIN", "SHARE",
            "LABEL WITH MOST VALUES");
        foreach (var row in group.Rows.Append(group.Other).OfType<SeriesRowAnswer>())
        {
            table.Add(
                row.Name.Length == 0 ? "(none)" : ReferenceEquals(row, group.Other) ? $"({row.Name})" : row.Name,
                Format(row.Series, row.IsEstimate), Format(row.SamplesPerMinute, row.IsRateEstimate),
                Readable.Share(row.Share),
                row.TopLabel is { } label ? $"{label.Name} ({Format(label.Values, label.IsEstimate)})" : "");
        }

        return table;
    }

    private static TextTable ListLabels(SeriesGroupAnswer group)
    {
        var table = new TextTable(new Column("LABEL") { IsWhole = true }, "VALUES", "EXAMPLES");
        foreach (var label in group.Labels)
            table.Add(label.Name, Format(label.Values, label.IsEstimate), string.Join(", ", label.Examples));
        return table;
    }

    /// <summary>Prints the drop rules. Standard output is valid Alloy syntax, because all other text is in
    /// comments.</summary>
    private void PrintRules(SeriesAnswer answer, DropAnswer drop)
    {
        void Comment(string text) => screen.WriteLine($"// {text}");
        foreach (var group in answer.Groups)
        {
            if (group.Saved is not { Series: > 0 } saved) continue;
            Comment($"Saves {Describe(saved)}, {Readable.Share(saved.Share)} of the series of {GetTitle(group)}:");
            foreach (var row in group.Rows.Append(group.Other).OfType<SeriesRowAnswer>())
                Comment($"  {row.Name}: {Format(row.Series, row.IsEstimate)} series");
        }

        foreach (var warning in drop.Warnings) Comment($"WARNING: {warning}");
        foreach (var rule in drop.Rules)
        {
            screen.WriteLine();
            Comment(screen.Caller.AddToMessage(rule.Instruction, [DropRules.Apply]));
            foreach (var line in rule.Text.Split('\n')) screen.WriteLine(line);
        }

        errors.WriteLine("Nothing was changed. Check that no dashboard or alert uses these metrics.");
    }
}
