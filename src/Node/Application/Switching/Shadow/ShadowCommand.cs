using System.CommandLine;
using Weir.Node.Application.Settings;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Delivery.Auditing;

namespace Weir.Node.Application.Switching.Shadow;

/// <summary><c>weir shadow</c> compares the output of a configuration with that of a running Promtail or
/// Alloy.</summary>
internal static class ShadowCommand
{
    private static readonly TimeSpan DurationMin = TimeSpan.FromSeconds(4);

    public static Command Create()
    {
        var path = new ConfigurationArgument.PathArgument("A configuration file or a folder of *.alloy files.");
        var stability = new ConfigurationArgument.StabilityOption();
        var format = new ConfigurationArgument.FormatOptions();
        var duration = new Option<string>("--for")
        {
            Description = "How long to read, such as 90s or 10m.", DefaultValueFactory = _ => "1m",
        };
        var others = new Option<string>("--selector")
        {
            Description = """The streams that Promtail or Alloy sends, such as {host="web-1"}. Finds streams """
                + "that Weir would not send.",
            DefaultValueFactory = _ => "",
        };
        var alloy = new Option<string>("--storage.alloy-path")
        {
            Description = "Alloy's --storage.path. Reading starts at its positions.", DefaultValueFactory = _ => "",
        };
        var command = new Command(
            "shadow", "Compare Weir's output with a running Promtail or Alloy. Sends nothing. Exits with 1 if the "
                + "output differs, or 2 if it cannot be compared.")
        {
            duration, others, alloy,
        };
        path.AddTo(command, isRequired: true);
        stability.AddTo(command);
        format.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var errors = parsed.InvocationConfiguration.Error;
            if (!DurationFlag.TryParse(parsed.GetValue(duration)!, out var time, out var problem)
                || time < DurationMin)
            {
                errors.WriteLine($"weir: --for {parsed.GetValue(duration)}: {(problem.Length > 0 ? problem
                    : $"must be at least {DurationMin.TotalSeconds}s")}");
                return ExitCodes.Misused;
            }

            var settings = new NodeSettings(
                path.Value(parsed), null, format.Value(parsed), null, null, "", SpoolOptions.BytesDefault, null,
                stability.Value(parsed), ClusterOverrides.None) { AlloyPath = parsed.GetValue(alloy)! };
            var log = new ProcessLog(errors, TimeProvider.System);
            var reports = await new ShadowRun(settings, log, time, parsed.GetValue(others)!).RunAsync(cancel);
            return reports is null ? ExitCodes.Undecided
                : Print(reports, Screen.Of(parsed.InvocationConfiguration.Output), errors);
        });
        return command;
    }

    private static int Print(IReadOnlyList<ShadowReport> reports, Screen screen, TextWriter errors)
    {
        foreach (var report in reports)
        {
            var where = report.Tenant.Length > 0 ? $"{report.Endpoint}, tenant {report.Tenant}" : report.Endpoint;
            var (result, compared) = (report.Result, $"{report.Lines} lines in {report.Streams} streams");
            if (result.Problem.Length > 0) errors.WriteLine(Readable.Line($"weir: {where}: {result.Problem}"));
            else if (result.Findings.Count == 0) screen.WriteLine($"{where}: {compared}, no difference", Tone.Good);
            else screen.WriteLine($"{where}: {compared}, {result.Findings.Count} differences", Tone.Heading);
            foreach (var stream in result.Findings.GroupBy(finding => finding.Stream))
            {
                screen.WriteLine(stream.Key);
                foreach (var one in stream)
                {
                    var lines = one.Lines == 1 ? "line" : "lines";
                    screen.WriteLine($"  {one.Lines} {lines} {Explain(one)}", Tone.Warning);
                    screen.WriteLine($"    example: {one.Example}");
                }
            }
        }

        if (reports.Any(report => report.Result.Findings.Count > 0)) return ExitCodes.Failed;
        if (reports.Sum(report => report.Lines) == 0)
        {
            errors.WriteLine("weir: no lines were read: try a longer run, such as --for 10m");
            return ExitCodes.Undecided;
        }

        return reports.Any(report => report.Result.Problem.Length > 0) ? ExitCodes.Undecided : ExitCodes.Done;
    }

    private static string Explain(ShadowFinding finding) => finding.Difference switch
    {
        ShadowDifference.Labels => $"with different labels in Loki: {finding.Stored}",
        ShadowDifference.Time => $"with a different timestamp in Loki: offset {finding.Stored}",
        ShadowDifference.Text => $"with different text in Loki: {finding.Stored}",
        ShadowDifference.Surplus => "in Loki that Weir would not send",
        _ => "missing from Loki",
    };
}
