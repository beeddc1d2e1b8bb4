using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>The file of <c>scrape_failure_log_file</c>: a line of JSON for each failed scrape.</summary>
internal static class FailureLog
{
    private static readonly Lock Writing = new();

    /// <param name="file">The file's path. If it is "", nothing is written.</param>
    public static void Write(
        string file, DateTimeOffset at, ScrapeTarget target, string problem, IComponentHost host)
    {
        if (file.Length == 0) return;
        var line = new JsonObject
        {
            ["time"] = at,
            ["level"] = "ERROR",
            ["msg"] = problem,
            ["job_name"] = target.Labels.TryGet("job", out var job) ? job : "",
            ["target"] = target.Shown.ToString(),
        }.ToJsonString(JsonText.Foreign);
        try
        {
            lock (Writing) File.AppendAllText(file, line + "\n");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            host.Events.Log.Write(LogSeverity.Warn, host.Id, "scrape_failure_log_file cannot be written",
                new LogField("error", fault.Message));
        }
    }
}
