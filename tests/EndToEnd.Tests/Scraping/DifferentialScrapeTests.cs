using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Scraping;

/// <summary>Weir and Prometheus scrape the same real exporters, and must store the same series.</summary>
[Needs(Need.Prometheus, Need.NodeExporter, Need.BlackboxExporter, Need.Pushgateway)]
public sealed class DifferentialScrapeTests(ITestOutputHelper output) : IDisposable
{
    private const string Pushed = """
        fixed_gauge{path="C:\\a \"b\"\n🔥",empty="",site="own"} -1.5e-7
        fixed_not_a_number NaN
        # TYPE fixed_seconds histogram
        fixed_seconds_bucket{le="0.25"} 1
        fixed_seconds_bucket{le="1"} 2
        fixed_seconds_bucket{le="+Inf"} 3
        fixed_seconds_sum 7.5
        fixed_seconds_count 3
        # TYPE fixed_bytes summary
        fixed_bytes{quantile="0.5"} 10
        fixed_bytes_sum 30
        fixed_bytes_count 2

        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Other tests add and remove devices and mounts between two scrapes.</summary>
    private static readonly string[] Collectors = ["cpu", "loadavg", "meminfo", "netstat", "stat", "uname", "vmstat"];

    /// <summary>Prefixes of the metrics whose values are the same in every scrape.</summary>
    private static readonly string[] Constant = ["fixed_", "push_", "probe_success", "probe_http_status", "node_uname"];

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-differential-").FullName;
    private readonly HttpClient _client = new();
    private readonly List<Process> _processes = [];

    [Theory]
    [InlineData("")]
    [InlineData("scrape_protocols = [\"PrometheusProto\", \"PrometheusText0.0.4\"]")]
    public async Task Both_store_the_same_series(string protocols)
    {
        await File.WriteAllTextAsync($"{_folder}/modules.yml", "modules: { http_2xx: { prober: http } }");
        var blackbox = await StartAsync("prometheus-blackbox-exporter", $"--config.file={_folder}/modules.yml");
        var node = await StartAsync("prometheus-node-exporter",
            ["--collector.disable-defaults", .. Collectors.Select(name => $"--collector.{name}")]);
        var gateway = await StartAsync("prometheus-pushgateway", "--persistence.file=");
        await PushAsync(gateway, "job/backup");
        await PushAsync(gateway, "job/backup/instance/db");
        await using var federated = await StartPrometheusAsync(new Job("source", gateway, HonorsLabels: true));
        await federated.UntilAsync("count(fixed_gauge)", 2, Patience, () => "");
        var parent = federated.Address.Authority;
        Job[] jobs =
        [
            new("node", node), new("blackbox", blackbox, false, "/probe", "target", $"http://{node}/"),
            new("gateway", gateway), new("gateway_honored", gateway, HonorsLabels: true),
            new("federation", parent, false, "/federate", "match[]", "{job='backup'}"),
            new("federation_honored", parent, true, "/federate", "match[]", "{job='backup'}"),
        ];

        await using var reference = await StartPrometheusAsync(jobs);
        await using var receiver = await PrometheusServer.StartAsync();
        await File.WriteAllLinesAsync($"{_folder}/config.alloy",
        [
            $"prometheus.remote_write \"out\" {{\nendpoint {{ url = \"{receiver.Address}api/v1/write\" }}\n}}",
            .. jobs.Select(job => job.ToAlloy(protocols)),
        ]);
        await using var weir = WeirProcess.Start($"{_folder}/config.alloy", $"{_folder}/data");
        // A scrape can arrive in several requests, so the second one proves that the first is complete.
        foreach (var server in new[] { reference, receiver })
            await server.UntilAsync("count(sum_over_time(up[1h]) >= 2)", jobs.Length, Patience, () => weir.Log);

        var expected = await ReadSeriesAsync(reference);
        var actual = await ReadSeriesAsync(receiver);
        output.WriteLine($"{expected.Count} series");
        Assert.Equal(8, expected.Count(series => series.Contains("=fixed_gauge,", StringComparison.Ordinal)));
        Assert.True(expected.SetEquals(actual), string.Join('\n',
            ["only Prometheus:", .. expected.Except(actual), "only Weir:", .. actual.Except(expected)]));
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static Task<PrometheusServer> StartPrometheusAsync(params Job[] jobs) =>
        PrometheusServer.StartAsync($"scrape_configs: [{string.Join(", ", jobs.Select(job => job.ToYaml()))}]");

    /// <summary>Weir writes the bound 1 as Prometheus 3 does, "1.0". Prometheus 2 keeps the exporter's text.</summary>
    private static string Describe(JsonProperty label) => label.Name is "le" or "quantile"
        && double.TryParse(label.Value.GetString(), CultureInfo.InvariantCulture, out var bound)
        ? FormattableString.Invariant($"{label.Name}={bound}") : $"{label.Name}={label.Value.GetString()}";

    private async Task<HashSet<string>> ReadSeriesAsync(PrometheusServer server)
    {
        var query = Uri.EscapeDataString("{__name__!=''}[1h]");
        using var answer = JsonDocument.Parse(
            await _client.GetStringAsync(new Uri(server.Address, $"/api/v1/query?query={query}")));
        var all = new HashSet<string>();
        foreach (var series in answer.RootElement.GetProperty("data").GetProperty("result").EnumerateArray())
        {
            var labels = series.GetProperty("metric");
            var name = labels.GetProperty("__name__").GetString()!;
            var isConstant = Constant.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
            // On a busy machine, a single probe can time out and give 0.
            var values = series.GetProperty("values").EnumerateArray().Select(sample => sample[1].GetString());
            var value = isConstant ? values.Max(StringComparer.Ordinal) : "";
            all.Add($"{string.Join(',', labels.EnumerateObject().Select(Describe))} {value}");
        }

        return all;
    }

    private async Task PushAsync(string gateway, string group)
    {
        using var body = new StringContent(Pushed);
        using var answer = await _client.PutAsync(new Uri($"http://{gateway}/metrics/{group}"), body);
        answer.EnsureSuccessStatusCode();
    }

    /// <returns>Its host and port, once it listens.</returns>
    private async Task<string> StartAsync(string program, params string[] arguments)
    {
        var address = $"127.0.0.1:{LoopbackPort.Pick()}";
        var process = Process.Start(new ProcessStartInfo(program, [$"--web.listen-address={address}", .. arguments])
        {
            RedirectStandardError = true,
        })!;
        _processes.Add(process);
        var listens = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("TLS is disabled", StringComparison.Ordinal) == true) listens.TrySetResult();
        };
        process.BeginErrorReadLine();
        await listens.Task.WaitAsync(Patience);
        return address;
    }

    /// <summary>The label <c>via_NAME</c> keeps the series of jobs apart that honor the same labels.</summary>
    private sealed record Job(
        string Name, string Address, bool HonorsLabels = false, string Path = "/metrics", string Parameter = "unused",
        string Value = "1")
    {
        private string Honor => HonorsLabels ? "true" : "false";

        public string ToYaml() => $$"""
            { job_name: {{Name}}, honor_labels: {{Honor}}, metrics_path: {{Path}}, scrape_interval: 2s,
              params: { "{{Parameter}}": ["{{Value}}"] },
              static_configs: [{ targets: ["{{Address}}"], labels: { via_{{Name}}: x, site: eu, empty: filled } }] }
            """;

        public string ToAlloy(string protocols) => $$"""
            prometheus.scrape "{{Name}}" {
              targets         = [{ __address__ = "{{Address}}", via_{{Name}} = "x", site = "eu", empty = "filled" }]
              job_name        = "{{Name}}"
              honor_labels    = {{Honor}}
              metrics_path    = "{{Path}}"
              params          = { "{{Parameter}}" = ["{{Value}}"] }
              scrape_interval = "2s"
              scrape_timeout  = "2s"
              forward_to      = [prometheus.remote_write.out.receiver]
              {{protocols}}
            }
            """;
    }
}
