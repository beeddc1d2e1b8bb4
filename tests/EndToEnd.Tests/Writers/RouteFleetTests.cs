using System.Globalization;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers.Paths;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Routes in a fleet of two writers and three hosts, with two real Lokis and two real Prometheus servers. The
/// stream t0 and the series 0 go to the main servers, t1 and 1 to the archives, and t2 and 2 move from the main servers
/// to the archives.</summary>
[Needs(Need.Namespaces, Need.Loki, Need.Prometheus)]
public sealed class RouteFleetTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Series = 3;

    private static readonly string[] LokiFlags =
    [
        "-validation.max-label-names-per-series=15", "-validation.max-length-label-value=2048",
        "-server.grpc-max-recv-msg-size-bytes=8388608",
    ];

    private readonly RealLoki[] _lokis = [new() { Flags = LokiFlags }, new() { Flags = LokiFlags }];
    private readonly Dictionary<FleetNode, SampleSender> _senders = [];
    private PrometheusServer[] _prometheus = [];
    private HttpClient[] _clients = [];

    public async Task InitializeAsync()
    {
        _clients = await Task.WhenAll(_lokis.Select(loki => loki.ConnectAsync()));
        _prometheus = await Task.WhenAll(PrometheusServer.StartAsync(), PrometheusServer.StartAsync());
    }

    public async Task DisposeAsync()
    {
        foreach (var sender in _senders.Values) sender.Dispose();
        foreach (var server in _prometheus) await server.DisposeAsync();
        foreach (var loki in _lokis) loki.Dispose();
    }

    [Fact]
    public Task Each_stream_and_series_is_at_exactly_its_endpoints_once() => TrialFleet.TryAsync(output, async fleet =>
    {
        await StartAsync(fleet);
        var (busy, offline, late) = (fleet.Hosts[0], fleet.Hosts[1], fleet.Hosts[2]);
        await ExpectRoutedAsync(fleet);
        fleet.Say("the backlog from before the first contact is divided");

        await TrialFleet.CutAsync([offline], fleet.Writers);
        await fleet.Lines.WriteDuringAsync([busy], ChangeRoutesAsync(fleet));
        await SendAsync(fleet, offline);
        await fleet.HealAsync();
        await ExpectRoutedAsync(fleet);
        fleet.Say("the routes have changed");

        await LoseArchivesAsync(fleet, busy);
        await Task.WhenAll(busy.Process.KillAsync(), fleet.Writers[1].Process.KillAsync());
        fleet.Lines.Write(busy.Name, 20);
        await Task.WhenAll(busy.StartAsync(), fleet.Writers[1].StartAsync(), _prometheus[1].ReturnAsync());
        await fleet.HealAsync();
        await SendAsync(fleet, busy, offline, late);
        await ExpectRoutedAsync(fleet);

        foreach (var host in fleet.Hosts)
        {
            Assert.Contains($"{host.Name} 0 the request is served", await _lokis[0].QueryAsync("t2", $"{host.Name} "));
            var archived = await _lokis[1].QueryAsync("t2", $"{host.Name} ");
            Assert.Contains(File.ReadLines(fleet.Lines.PathOf(host.Name, "t2")).Last(), archived);
        }

        var received = await Task.WhenAll(_clients.Select(CountReceivedAsync));
        Assert.Equal(fleet.Lines.Count, received.Sum());
        var audit = JsonNode.Parse((await fleet.Writers[0].GetAsync("/api/v1/audit")).Text)!;
        Assert.Empty(audit["findings"]!.AsArray());
        fleet.Say($"{fleet.Lines.Count} lines, {string.Join(" and ", received)} at the two Lokis; audit: {audit}");
    });

    private static async Task<int> CountReceivedAsync(HttpClient loki) =>
        (await loki.GetStringAsync(new Uri("metrics", UriKind.Relative))).Split('\n')
        .Where(line => line.StartsWith("loki_distributor_lines_received_total{", StringComparison.Ordinal))
        .Sum(line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    private static async Task<(long Lines, long Samples)> ReadWaitingAsync(FleetNode host)
    {
        var ledger = JsonNode.Parse((await host.GetAsync("/api/v1/ledger")).Text)!;
        return ((long)ledger["total"]!["waiting"]!["lines"]!, (long?)ledger["samples"]?["waiting"]!["lines"] ?? 0);
    }

    /// <summary>The last host starts while it cannot reach a writer, and stores lines and samples.</summary>
    private async Task StartAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 3);
        foreach (var writer in fleet.Writers)
        {
            writer.Configuration = DescribeWriter("1");
            foreach (var client in _clients) writer.Machine.LetOut(client.BaseAddress!.Port);
            foreach (var server in _prometheus) writer.Machine.LetOut(server.Address.Port);
        }

        foreach (var host in fleet.Hosts) AddSender(host);
        var late = fleet.Hosts[2];
        fleet.Hosts.Remove(late);
        await fleet.JoinAsync(writers: 2, hosts: 2);
        await TrialFleet.UnitedAsync(fleet.Writers);
        await TrialFleet.CutAsync([late], fleet.Writers);
        var tokenFile = Path.Combine(fleet.Folder, "token");
        await File.WriteAllTextAsync(tokenFile, fleet.HostToken);
        late.Flags.Add($"--cluster.token-file={tokenFile}");
        await late.LaunchAsync();
        fleet.Hosts.Add(late);
        await SendAsync(fleet, [.. fleet.Hosts]);
        await Eventually.SeeAsync("a backlog", () => ReadWaitingAsync(late), waiting => waiting == (30, 30));
        await late.ShowsAsync("lanes", "endpoint", "@writers");
        await fleet.HealAsync();
    }

    private async Task ChangeRoutesAsync(TrialFleet fleet)
    {
        foreach (var writer in fleet.Writers)
        {
            writer.Configuration = DescribeWriter("[12]");
            await Task.WhenAll(writer.ReloadAsync(), _senders[fleet.Hosts[0]].SendAsync(20));
            if (writer == fleet.Writers[0]) await writer.ReportsAsync("fleet.endpoints_differ");
        }

        await Eventually.SeeAsync("the new route", () => _lokis[1].QueryAsync("t2"), lines => lines.Any());
    }

    /// <summary>While the archives are down, the host's spool has only their lines and samples.</summary>
    private async Task LoseArchivesAsync(TrialFleet fleet, FleetNode host)
    {
        await _prometheus[1].LeaveAsync();
        foreach (var writer in fleet.Writers)
            await writer.Machine.DropAsync($"tcp dport {_clients[1].BaseAddress!.Port}");
        var before = await host.Process.MetricAsync("weir_spool_fragments");

        await SendAsync(fleet, host);
        await Eventually.SeeAsync("the backlog", () => ReadWaitingAsync(host), waiting => waiting == (20, 20));
        await fleet.Lines.PassedOnAsync(host);
        var held = await host.Process.MetricAsync("weir_spool_fragments");
        for (var i = 0; i < 5; i++)
        {
            fleet.Lines.Write(host.Name, 200, "t0");
            await fleet.Lines.PassedOnAsync(host);
        }

        await Eventually.SeeAsync("lines", () => ListWrongLinesAsync(fleet, host, "t0"), string.IsNullOrEmpty);
        await host.MetricAsync("weir_spool_fragments", fragments => fragments <= held);
        Assert.Equal((20, 20), await ReadWaitingAsync(host));
        fleet.Say($"fragments in the spool: {before} before the outage, and {held} with and without 1,000 other lines");
    }

    private async Task SendAsync(TrialFleet fleet, params FleetNode[] hosts)
    {
        foreach (var host in hosts) fleet.Lines.Write(host.Name, 10);
        await Task.WhenAll(hosts.Select(host => _senders[host].SendAsync(10)));
    }

    private async Task ExpectRoutedAsync(TrialFleet fleet)
    {
        foreach (var host in fleet.Hosts)
        {
            foreach (var tenant in FleetLines.Tenants)
                await Eventually.SeeAsync(tenant, () => ListWrongLinesAsync(fleet, host, tenant), string.IsNullOrEmpty);
            await Eventually.SeeAsync("samples", () => ListWrongSamplesAsync(host), string.IsNullOrEmpty);
        }
    }

    /// <returns>"" if the main Loki has the first lines of a file, and the archive has the rest.</returns>
    private async Task<string> ListWrongLinesAsync(TrialFleet fleet, FleetNode host, string tenant)
    {
        var written = await File.ReadAllLinesAsync(fleet.Lines.PathOf(host.Name, tenant));
        var main = (await _lokis[0].QueryAsync(tenant, $"{host.Name} ")).Reverse().ToList();
        var archive = (await _lokis[1].QueryAsync(tenant, $"{host.Name} ")).Reverse().ToList();
        if (tenant != "t2") Assert.Empty(tenant == "t0" ? archive : main);
        return main.Concat(archive).SequenceEqual(written)
            ? "" : $"{host.Name} {tenant}: {main.Count} and {archive.Count} of {written.Length}";
    }

    private async Task<string> ListWrongSamplesAsync(FleetNode host)
    {
        var main = await _prometheus[0].SamplesAsync($"numbered{{host=\"{host.Name}\"}}");
        var archive = await _prometheus[1].SamplesAsync($"numbered{{host=\"{host.Name}\"}}");
        Assert.DoesNotContain("1", main.Keys);
        Assert.DoesNotContain("0", archive.Keys);
        return string.Join(", ", Enumerable.Range(0, Series).Select(series => $"{series}")
            .Where(series => !main.GetValueOrDefault(series, []).Concat(archive.GetValueOrDefault(series, []))
                .SequenceEqual(_senders[host].Expected))
            .Select(series => $"{host.Name}: series {series}"));
    }

    private void AddSender(FleetNode host)
    {
        var port = LoopbackPort.Pick();
        host.Machine.LetIn(port);
        _senders[host] = new SampleSender(new Uri($"http://127.0.0.1:{port}/api/v1/metrics/write"), Series);
        host.Configuration += $$"""
            prometheus.receive_http "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{port}}
              }
              forward_to = [prometheus.remote_write.default.receiver]
            }
            prometheus.remote_write "default" {
              external_labels = {host = "{{host.Name}}"}
            }
            """;
    }

    /// <param name="archived">A regular expression for the numbers of the archived streams and series.</param>
    private string DescribeWriter(string archived) => $$"""
        loki.write "default" {
          endpoint {
            name               = "main"
            url                = "{{_clients[0].BaseAddress}}loki/api/v1/push"
            unmatched          = true
            remote_timeout     = "5s"
            max_backoff_period = "2s"
          }
          endpoint {
            name               = "archive"
            url                = "{{_clients[1].BaseAddress}}loki/api/v1/push"
            match              = `{tenant=~"t{{archived}}"}`
            remote_timeout     = "5s"
            max_backoff_period = "2s"
          }
        }
        prometheus.remote_write "default" {
          endpoint {
            name      = "main"
            url       = "{{_prometheus[0].Address}}api/v1/write"
            unmatched = true
          }
          endpoint {
            name  = "archive"
            url   = "{{_prometheus[1].Address}}api/v1/write"
            match = `{series=~"{{archived}}"}`
          }
        }
        """;
}
