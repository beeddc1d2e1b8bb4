using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Operate.Requests;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary>The ledger by service against Loki's own counts.</summary>
[Needs(Need.Loki)]
public sealed class ServiceLedgerTests : IDisposable
{
    private const int Lines = 900;

    private static readonly string[] Services = ["api", "web", "worker"];

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-services-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_closed_period_equals_count_over_time_and_bytes_over_time_also_after_a_kill()
    {
        using var loki = new RealLoki();
        var client = await loki.ConnectAsync();
        var until = SinceParameter.HourOf(TimeProvider.System.GetUtcNow());
        var since = until.AddHours(-1);
        // Lines of different sizes before, in and after the period, and on both of its edges.
        foreach (var (number, service) in Services.Index())
        {
            var times = Enumerable.Range(-50, Lines).Select(i => since.AddSeconds(4.5 * i))
                .Select(time => time > until ? until.AddMilliseconds((time - until).TotalSeconds) : time);
            await File.WriteAllLinesAsync(Path.Combine(_folder, $"{service}.log"), times.Select((time, i) =>
                $"{time:yyyy-MM-ddTHH:mm:ss.fffZ} größe {i} {new string('x', i % (7 + 40 * number))}"));
        }

        var configuration = await WriteConfigurationAsync(client.BaseAddress!);
        await using (var first = WeirProcess.Start(configuration, Path.Combine(_folder, "data")))
        {
            await Eventually.SeeAsync(
                "all is delivered", () => ReadLedgerAsync(first, "by=service&since=3h"),
                ledger => (long)ledger["total"]!["delivered"]!["lines"]! == Services.Length * Lines);
            await first.KillAsync();
        }

        await using var weir = WeirProcess.Start(configuration, Path.Combine(_folder, "data"));
        await Eventually.SeeAsync("the node reads again", () => ReadLedgerAsync(weir, "by=service&since=3h"),
            ledger => ledger["rows"]!.AsArray().Count == Services.Length);
        var rows = (await ReadLedgerAsync(weir, $"by=service&tenant=shop&since={since:s}Z&until={until:s}Z"))["rows"]!;

        foreach (var (function, unit) in new[] { ("count_over_time", "lines"), ("bytes_over_time", "bytes") })
        {
            var query = Uri.EscapeDataString($$"""sum by (service_name) ({{function}}({app=~".+"}[1h]))""");
            using var request = new HttpRequestMessage(
                HttpMethod.Get, $"loki/api/v1/query?query={query}&time={until.ToUnixTimeSeconds()}");
            request.Headers.Add("X-Scope-OrgID", "shop");
            using var response = await client.SendAsync(request);
            var stored = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["data"]!["result"]!.AsArray();
            Assert.Equal(Services.Length, stored.Count);
            Assert.Equal(
                stored.Select(sum => $"{sum!["metric"]!["service_name"]} {sum["value"]![1]}").Order(),
                rows.AsArray().Select(row => $"{row!["key"]} {row["delivered"]![unit]}").Order());
        }
    }

    private static async Task<JsonNode> ReadLedgerAsync(WeirProcess weir, string query)
    {
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        return JsonNode.Parse(await client.GetStringAsync($"/api/v1/ledger?{query}"))!;
    }

    private async Task<string> WriteConfigurationAsync(Uri loki)
    {
        var path = Path.Combine(_folder, "config.alloy");
        var targets = Services.Select(name => $$"""{ __path__ = "{{_folder}}/{{name}}.log", app = "{{name}}" }""");
        await File.WriteAllTextAsync(path, $$"""
            loki.source.file "app" {
              targets    = [{{string.Join(", ", targets)}}]
              forward_to = [loki.process.app.receiver]
            }
            loki.process "app" {
              stage.regex { expression = "^(?P<time>[^ ]+) " }
              stage.timestamp {
                source = "time"
                format = "RFC3339Nano"
              }
              stage.label_drop { values = ["filename"] }
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint {
                url       = "{{loki}}loki/api/v1/push"
                tenant_id = "shop"
              }
            }
            """);
        return path;
    }
}
