using System.Globalization;
using System.Net.Http.Json;
using Weir.EndToEnd.Tests.Support;
using Weir.Protocol.Time;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>Stores the everyday output of real programs, and observes levels, entries and kinds of errors. A rule that
/// finds more errors, or joins more lines, shows here what else it changes.</summary>
/// <remarks>The files in <c>ordinary</c> are captured from PostgreSQL, Sequelize, SQLAlchemy, structlog, apt, dpkg,
/// npm, rsyslog and small scripts. A key such as <c>syslog:8</c> names a file and a line.</remarks>
internal static class OrdinaryTextScenario
{
    public static async Task PlayAsync(ComparedNode node)
    {
        var pushUrl = $"http://{node.Address}/loki/api/v1/push";
        await node.StartAsync(ComparedNode.DescribeEndpoint(pushUrl), "--store.enabled");
        using var client = new HttpClient();
        var start = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow().AddMinutes(-1));
        foreach (var path in Directory.GetFiles(Path.Combine(LastRelease.Folder, "Behaviour", "ordinary")))
        {
            var service = Path.GetFileNameWithoutExtension(path);
            var lines = await File.ReadAllLinesAsync(path);
            var values = lines.Select((line, at) => new[] { $"{start + at + 1}", line });
            using var answer = await client.PostAsJsonAsync(
                pushUrl, new { streams = new[] { new { stream = new { service }, values } } });
            answer.EnsureSuccessStatusCode();
            await ObserveAsync(node, service, start, lines.Length);
        }
    }

    private static async Task ObserveAsync(ComparedNode node, string service, long start, int lines)
    {
        var query = $"?filter=service%3D{service}&since=1h&limit=1000";
        var stored = await Eventually.SeeAsync(
            $"all lines of {service}",
            async () => (await node.GetAsync($"api/v1/logs{query}&entries=true"))["lines"]!.AsArray(),
            found => found.Count == lines);
        var entries = new HashSet<string>(StringComparer.Ordinal);
        foreach (var line in stored)
        {
            var number = long.Parse($"{line!["timestamp"]}", CultureInfo.InvariantCulture) - start;
            var level = $"{line["level"]}";
            if (level.Length == 0) level = "unknown";
            node.Observe($"{service}:{number}", entries.Add($"{line["entry"]}") ? level : "continues");
        }

        var errors = await node.GetAsync($"api/v1/logs/errors{query}");
        node.Observe($"{service}/errors", errors["count"]);
        node.Observe($"{service}/kinds", errors["kinds"]);
    }
}
