using System.Collections.Concurrent;
using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases;

/// <summary>The labels of a node whose kernel name has dots, and whose <c>HOSTNAME</c> is another name.</summary>
[Needs(Need.Root, Need.Prometheus)]
public sealed class HostNameTests : IAsyncLifetime
{
    private const string Full = "web-1.prod.example.com";

    /// <summary>The commit of 0.10.0.</summary>
    private const string LastWithShortNames = "1f27cbc";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-host-name-").FullName;
    private readonly ConcurrentQueue<string> _remotecfgRequests = new();
    private PrometheusServer _prometheus = null!;
    private LokiSink _loki = null!;
    private int _runs;

    public async Task InitializeAsync()
    {
        _prometheus = await PrometheusServer.StartAsync();
        _loki = await LokiSink.StartAsync();
        _loki.Gateway = async (context, next) =>
        {
            if (!context.Request.Path.StartsWithSegments("/remotecfg"))
            {
                await next(context);
                return;
            }

            using var body = new StreamReader(context.Request.Body);
            _remotecfgRequests.Enqueue(await body.ReadToEndAsync());
            context.Response.ContentType = "application/proto";
        };
        await File.WriteAllTextAsync(Path.Combine(_folder, "config.alloy"), Configuration());
    }

    public async Task DisposeAsync()
    {
        await _prometheus.DisposeAsync();
        await _loki.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Needs(Need.FormerRelease)]
    public async Task An_upgrade_changes_no_series_or_stream_also_after_a_restart(bool beganWithShortNames)
    {
        if (beganWithShortNames) await ExtractSpoolAsync(LastWithShortNames);
        var released = Environment.GetEnvironmentVariable("WEIR_OLD")!;

        foreach (var program in (string[])[released, WeirProcess.Binary, WeirProcess.Binary])
        {
            await using var weir = await DeliverAsync(program);
            Assert.Equal(0, await weir.StopAsync());
        }

        Assert.Equal(1, await _prometheus.NumberAsync("count(count without (run) (last_over_time(node_load1[1h])))"));
        var runs = _loki.Arrivals.Where(arrival => arrival.Line.StartsWith("run-", StringComparison.Ordinal));
        Assert.Single(runs.Select(arrival => arrival.Stream).Distinct());
        // A stop can end a request before its body.
        Assert.Single(_remotecfgRequests.Where(body => body.Length > 0).Select(body => body.Contains(Full)).Distinct());
        if (beganWithShortNames) await AssertNamesAsync("web-1", "web-1", runs: 3);
        else await AssertNamesAsync(Full, "node-3", runs: 3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Needs(Need.FormerRelease)]
    public async Task A_server_gives_the_file_of_the_whole_name_and_else_that_of_the_short_one(bool isReleased)
    {
        var address = $"127.0.0.1:{LoopbackPort.Pick()}";
        AddHostFile("default");
        AddHostFile("web-1");
        var program = isReleased ? Environment.GetEnvironmentVariable("WEIR_OLD")! : WeirProcess.Binary;
        await using var server = WeirProcess.RunAs(program, _folder,
        [
            "serve-config", "hosts", $"--server.http.listen-addr={address}", "--storage.path=server",
            "--rollout.settle-time=0s",
        ]);
        await server.SaidAsync("msg=listening");
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "config.alloy"), $$"""remotecfg { url = "http://{{address}}" }""");

        await using var weir = Start([WeirProcess.Binary, "run", "config.alloy", "--storage.path=data"]);
        await _loki.WaitAsync(lines => lines.Any(), Eventually.Patience, () => weir.Log);
        AddHostFile(Full);
        using var client = new HttpClient();
        await Eventually.SeeAsync("the file of the whole name", async () =>
        {
            using var reload = await client.PostAsync(new Uri(await weir.AddressAsync(), "-/reload"), null);
            return _loki.Arrivals.Last().Line;
        }, line => line == Full);

        Assert.Equal(["web-1", Full], _loki.Arrivals.Select(arrival => arrival.Line));
    }

    [Fact]
    public async Task A_folder_of_hosts_gives_the_file_of_the_whole_name()
    {
        foreach (var name in (string[])["default", "web-1", Full]) AddHostFile(name);

        await using var weir = Start([WeirProcess.Binary, "run", "--config.host-dir=hosts", "--storage.path=data"]);
        await _loki.WaitAsync(lines => lines.Any(), Eventually.Patience, () => weir.Log);

        Assert.Equal(Full, Assert.Single(_loki.Arrivals).Line);
    }

    [Fact]
    public async Task New_storage_has_the_names_of_Alloy_also_after_a_restart()
    {
        await using (var first = await DeliverAsync(WeirProcess.Binary)) await first.StopAsync();
        await using var weir = await DeliverAsync(WeirProcess.Binary);

        await AssertNamesAsync(Full, "node-3", runs: 2);
        Assert.DoesNotContain("node.short_host_name", weir.Log);
    }

    [Fact]
    [Provokes("node.short_host_name")]
    public async Task Earlier_storage_keeps_the_short_name_with_a_note_until_the_flag_chooses()
    {
        await ExtractSpoolAsync(LastWithShortNames);
        await using (var kept = await DeliverAsync(WeirProcess.Binary))
        {
            var address = (await kept.AddressAsync()).Authority;
            await AssertNamesAsync("web-1", "web-1", runs: 1);
            Assert.Contains("node.short_host_name", kept.Log);
            Assert.Contains("node.short_host_name", (await WeirCommand.RunAsync("doctor", "--addr", address)).Output);
            await kept.StopAsync();
        }

        await using var chosen = await DeliverAsync(WeirProcess.Binary, "--hostname.form=full");

        await AssertNamesAsync(Full, "node-3", runs: 1);
        Assert.DoesNotContain("node.short_host_name", chosen.Log);
    }

    [Fact]
    public async Task The_storage_beside_the_positions_of_Promtail_decides_too()
    {
        CreateEarlierSpool("weir");
        await File.WriteAllTextAsync(Path.Combine(_folder, "app.log"), "line\n");
        await File.WriteAllTextAsync(Path.Combine(_folder, "promtail.yaml"), $$"""
            positions: {filename: {{_folder}}/positions.yaml}
            clients: [{url: "{{_loki.PushUrl}}"}]
            scrape_configs:
              - job_name: app
                static_configs: [{labels: {job: app, __path__: {{_folder}}/app.log} }]
                relabel_configs: [{target_label: __host__, replacement: web-1}]
            """);

        await using var weir = Start(["-u", "HOSTNAME", WeirProcess.Binary, "promtail", "-config.file=promtail.yaml"]);

        await _loki.WaitAsync(lines => lines.Any(), Eventually.Patience, () => weir.Log);
    }

    /// <summary>Gives the node the spool that a release has left.</summary>
    private async Task ExtractSpoolAsync(string release)
    {
        var extracted = Path.Combine(_folder, release);
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(LastRelease.Folder, "storage", $"{release}.zip"), extracted);
        Directory.CreateDirectory(Path.Combine(_folder, "data"));
        Directory.Move(Path.Combine(extracted, "data", "spool"), Path.Combine(_folder, "data", "spool"));
    }

    /// <summary>Adds a configuration that sends its own name as a line.</summary>
    private void AddHostFile(string name)
    {
        var hosts = Directory.CreateDirectory(Path.Combine(_folder, "hosts")).FullName;
        File.WriteAllText(Path.Combine(_folder, $"{name}.log"), $"{name}\n");
        File.WriteAllText(Path.Combine(_folder, "new"), $$"""
            loki.source.file "own" {
              targets    = [{__path__ = "{{_folder}}/{{name}}.log"}]
              forward_to = [loki.write.out.receiver]
            }
            loki.write "out" {
              endpoint { url = "{{_loki.PushUrl}}" }
            }
            """);
        File.Move(Path.Combine(_folder, "new"), Path.Combine(hosts, $"{name}.alloy"));
    }

    private void CreateEarlierSpool(string storage)
    {
        var spool = Directory.CreateDirectory(Path.Combine(_folder, storage, "spool"));
        File.WriteAllText(Path.Combine(spool.FullName, "defaults"), "1\n");
    }

    private async Task AssertNamesAsync(string host, string instance, int runs)
    {
        var series = $"node_load1{{host='{host}', instance='{instance}'}}";
        Assert.Equal(runs, await _prometheus.NumberAsync($"count(last_over_time({series}[1h]))"));
        Assert.Contains($"host=\"{host}\"", _loki.Arrivals.Last(arrival => arrival.Line == $"run-{_runs}").Stream);
        var registration = _remotecfgRequests.First(request => request.Contains($"run-{_runs}"));
        Assert.Equal(host == Full, registration.Contains(Full));
    }

    /// <summary>Starts a node, and waits until it has sent a line, a sample and a request of <c>remotecfg</c>.
    /// </summary>
    private async Task<WeirProcess> DeliverAsync(string program, params string[] flags)
    {
        var run = $"run-{++_runs}";
        await File.AppendAllTextAsync(Path.Combine(_folder, "app.log"), run + "\n");
        var weir = Start(
            ["HOSTNAME=node-3", $"RUN={run}", program, "run", "config.alloy", "--storage.path=data", .. flags]);
        try
        {
            await _loki.WaitAsync(lines => lines.Any(line => line.Line == run), Eventually.Patience, () => weir.Log);
            await _prometheus.UntilAsync($"count(node_load1{{run='{run}'}})", 1, Eventually.Patience, () => weir.Log);
            await Eventually.SeeAsync(
                "remotecfg", () => Task.FromResult(string.Concat(_remotecfgRequests)), text => text.Contains(run));
            return weir;
        }
        catch
        {
            await weir.DisposeAsync();
            throw;
        }
    }

    /// <param name="command">The arguments of <c>env</c>.</param>
    private WeirProcess Start(string[] command) => WeirProcess.RunAs("unshare", _folder,
    [
        "--uts", "sh", "-ec", $"hostname {Full}; exec env \"$@\"", "sh", .. command,
        "--server.http.listen-addr=127.0.0.1:0",
    ]);

    private string Configuration() => $$"""
        remotecfg {
          url = "http://{{_loki.PushUrl.Authority}}/remotecfg"
          id  = sys.env("RUN")
        }
        loki.source.file "app" {
          targets    = [{__path__ = "{{_folder}}/app.log", host = constants.hostname}]
          forward_to = [loki.write.out.receiver]
        }
        loki.write "out" {
          endpoint { url = "{{_loki.PushUrl}}" }
        }
        prometheus.exporter.unix "host" { set_collectors = ["loadavg"] }
        prometheus.scrape "host" {
          targets         = prometheus.exporter.unix.host.targets
          scrape_interval = "1s"
          forward_to      = [prometheus.remote_write.out.receiver]
        }
        prometheus.remote_write "out" {
          external_labels = {host = constants.hostname, run = sys.env("RUN")}
          endpoint {
            url = "{{_prometheus.Address}}api/v1/write"
            queue_config { batch_send_deadline = "200ms" }
          }
        }
        """;
}
