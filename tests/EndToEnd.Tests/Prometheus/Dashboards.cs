using System.Text.Json;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>The dashboards that <c>deploy/grafana</c> provisions.</summary>
internal static class Dashboards
{
    private static readonly string Folder = Path.Combine(Repository.Root, "deploy", "grafana", "dashboards");

    public static IEnumerable<string> List() => Directory.GetFiles(Folder).Select(file => Path.GetFileName(file));

    /// <returns>Its queries for Prometheus, with variables that select everything.</returns>
    public static IEnumerable<string> ReadQueries(string name) =>
        from panel in JsonElement.Parse(File.ReadAllText(Path.Combine(Folder, name))).GetProperty("panels")
            .EnumerateArray()
        where panel.TryGetProperty("targets", out _)
            && panel.GetProperty("datasource").GetProperty("type").GetString() == "prometheus"
        from target in panel.GetProperty("targets").EnumerateArray()
        select target.GetProperty("expr").GetString()!
            .Replace("$__rate_interval", "10s", StringComparison.Ordinal)
            .Replace("=\"$instance\"", "=~\".*\"", StringComparison.Ordinal)
            .Replace("$instance", ".*", StringComparison.Ordinal)
            .Replace("$component", ".*", StringComparison.Ordinal);
}
