using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;
using static Weir.EndToEnd.Tests.Connections.ConnectionRows;

namespace Weir.EndToEnd.Tests.Connections;

/// <summary>Gives the same settings to Weir and to programs with Go's client. A row is delivered when nginx has logged
/// its request as accepted, and refused when the client has logged a failure instead.</summary>
[Needs(Need.Nginx, Need.Tinyproxy, Need.Haproxy)]
public sealed class ClientParityTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly ConnectionRow[] Tls = [.. Trust, .. Names];
    private static readonly ConnectionRow[] Shared = [.. Tls, .. Http];
    private static readonly ConnectionRow[] All = [.. Shared, .. Promtail];

    private readonly CompanyNetwork _network = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _network.DisposeAsync();

    [Fact]
    public async Task Weir_pushes_to_Loki_as_the_table_says()
    {
        await _network.StartAsync(All);

        var weir = _network.Run(_network.CreateWeirCommand(WeirProcess.Binary, "weir.yaml", ToPromtail(All)));

        await ExpectAsync(weir, All, row => row.Delivers);
        // nginx rejects an expired client certificate with a 400 that does not name it.
        await weir.ShowsProblemAsync("our client certificate is \\\"CN=expired");
    }

    [Fact, Needs(Need.Prometheus)]
    public async Task Prometheus_differs_only_where_the_table_gives_a_reason()
    {
        await _network.StartAsync(Shared);
        var jobs = Shared.Select(row =>
            $"- {{job_name: \"{row.Name}\", scheme: {new Uri(_network.GetUrl(row)).Scheme}, "
            + $"static_configs: [{{targets: ['{_network.GetAddress(row.Name)}']}}], {_network.ToYaml(row)}}}\n");
        _network.Write("jobs.yaml", $"global: {{scrape_interval: 3s}}\nscrape_configs:\n{string.Concat(jobs)}");

        var prometheus = _network.Run("prometheus", "--config.file=jobs.yaml", "--storage.tsdb.path=data",
            "--web.listen-address=127.0.0.1:0", "--log.level=debug");

        await ExpectAsync(prometheus, Shared, row => row.DeliversWithGo);
    }

    [Fact, Needs(Need.Promtail)]
    public async Task Promtail_differs_only_where_the_table_gives_a_reason()
    {
        await _network.StartAsync(All);

        var promtail = _network.Run(Environment.GetEnvironmentVariable("WEIR_PROMTAIL")!,
            "-config.file", _network.Write("promtail.yaml", ToPromtail(All)));

        // With Promtail 3.6, nginx itself ends that handshake. The Prometheus test covers the row.
        await ExpectAsync(promtail, Array.FindAll(All, row => row.Name != PinnedMd5), row => row.DeliversWithGo);
    }

    [Fact, Needs(Need.FormerRelease)]
    public async Task The_last_release_delivered_none_of_the_refused_rows()
    {
        var refused = Array.FindAll(All, row => !row.Delivers && !row.IsNewlyRefused);
        await _network.StartAsync(refused);

        var released = _network.Run(_network.CreateWeirCommand(
            Environment.GetEnvironmentVariable("WEIR_OLD")!, "weir.yaml", ToPromtail(refused)));

        await ExpectAsync(released, refused, _ => false);
    }

    [Fact]
    public async Task No_cipher_is_added_to_a_list_of_the_system()
    {
        ConnectionRow[] rows =
        [
            new("only in the system's list", true) { Cipher = "ECDHE-ECDSA-CAMELLIA128-SHA256" },
            new("only in Go's list", false) { Cipher = "ECDHE-ECDSA-AES128-SHA" },
        ];
        await _network.StartAsync(rows);
        var policy = _network.Write("openssl.cnf", """
            openssl_conf = init
            [init]
            ssl_conf = ssl
            [ssl]
            system_default = policy
            [policy]
            CipherString = ECDHE+AESGCM:ECDHE+CAMELLIA
            """);
        var command = _network.CreateWeirCommand(WeirProcess.Binary, "weir.yaml", ToPromtail(rows));

        var weir = _network.Run([$"OPENSSL_CONF={policy}", .. command]);

        await ExpectAsync(weir, rows, row => row.Delivers);
    }

    [Fact]
    public async Task OTLP_over_gRPC_has_the_same_trust()
    {
        await _network.StartAsync(Tls);
        var inputs = Tls.Select((_, number) => $"otelcol.exporter.otlp.row{number}.input");
        var text = $$"""
            loki.source.file "word" {
              targets    = [{__path__ = "FOLDER/word"}]
              forward_to = [otelcol.receiver.loki.all.receiver]
            }
            otelcol.receiver.loki "all" {
              output { logs = [{{string.Join(", ", inputs)}}] }
            }

            """ + string.Concat(Tls.Select((row, number) => $$"""
            otelcol.exporter.otlp "row{{number}}" {
              client {
                endpoint = "{{_network.GetAddress(row.Name)}}"
                tls {
                  {{string.Join('\n', _network.ListTls(row, " = "))}}
                }
              }
            }

            """));

        var weir = _network.Run(_network.CreateWeirCommand(WeirProcess.Binary, "weir.alloy", text));

        await ExpectAsync(weir, Tls, row => row.Delivers);
    }

    [Fact]
    public async Task Kubernetes_has_the_same_trust()
    {
        await _network.StartAsync(Tls);
        var text = string.Concat(Tls.Select((row, number) => $$"""
            discovery.kubernetes "row{{number}}" {
              role       = "pod"
              api_server = "{{_network.GetUrl(row)}}"
              tls_config {
                {{string.Join('\n', _network.ListTls(row, " = "))}}
              }
            }

            """));

        var weir = _network.Run(_network.CreateWeirCommand(WeirProcess.Binary, "weir.alloy", text));

        await ExpectAsync(weir, Tls, row => row.Delivers);
    }

    [Fact]
    public async Task The_RabbitMQ_client_asks_no_issuer_URL()
    {
        var row = new ConnectionRow("broker", true) { Chain = "walled-leaf+walled" };
        await _network.StartAsync([row]);

        _network.Run(_network.CreateWeirCommand(WeirProcess.Binary, "weir.alloy", $$"""
            cluster {
              broker = "amqps://shop:word@{{_network.GetAddress(row.Name)}}"
              roles  = ["agent"]
              tls_config { ca_file = "FOLDER/walled.crt" }
            }
            """));

        await Eventually.SeeAsync("AMQP's greeting", () => Task.FromResult(_network.Requests), seen => seen.Length > 0);
        Assert.False(_network.HasFirewallBeenAsked);
    }

    private string ToPromtail(ConnectionRow[] rows) => """
        server: {disable: true}
        positions: {filename: FOLDER/positions.yaml}
        scrape_configs: [{job_name: app, static_configs: [{labels: {job: app, __path__: FOLDER/word}}]}]
        clients:

        """ + string.Concat(rows.Select(row =>
            $"- {{url: '{_network.GetUrl(row)}/push', timeout: 1m, {_network.ToYaml(row)}}}\n"));

    private async Task ExpectAsync(WeirProcess client, ConnectionRow[] rows, Func<ConnectionRow, bool> delivers)
    {
        var wrong = await Eventually.SeeAsync(
            "the result of each row", () => Task.FromResult(ListWrong()), text => text.Length == 0 || client.HasExited);

        output.WriteLine($"{rows.Length} rows, {rows.Count(row => !delivers(row))} refused\n{client.Log}");
        Assert.Equal("", wrong);
        Assert.False(_network.HasFirewallBeenAsked);

        string ListWrong()
        {
            var failures = client.Log.Split('\n').Where(line => line.Contains(" err") || line.Contains(" reason="))
                .Where(line => !line.Contains("deadline exceeded")).ToList();
            var requests = _network.Requests;
            return string.Concat(
                from row in rows
                let isDelivered = requests.Contains($"{_network.GetPort(row.Name)} 204")
                let failure = failures.Find(line => line.Contains(_network.GetAddress(row.Name)))
                where isDelivered != delivers(row) || (!isDelivered && failure is null)
                select $"\n{row.Name}: {(isDelivered ? "delivered" : failure)}");
        }
    }
}
