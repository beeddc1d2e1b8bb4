using System.Security.Cryptography.X509Certificates;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Weir.EndToEnd.Tests.Connections.ConnectionRows;

namespace Weir.EndToEnd.Tests.Connections;

/// <summary>Gives the same modules to Weir and to blackbox_exporter.</summary>
[Needs(Need.Root, Need.Nginx, Need.Tinyproxy, Need.Haproxy, Need.BlackboxExporter)]
public sealed class ProbeParityTests
{
    private const string ChainExpiry = "probe_ssl_last_chain_expiry_timestamp_seconds";

    private static readonly ConnectionRow[] Rows = [.. Trust, .. Names, .. Http, .. Probes];

    private static readonly string[] Compared =
    [
        "probe_http_status_code", "probe_http_redirects", "probe_http_ssl", "probe_ssl_earliest_cert_expiry",
        ChainExpiry,
    ];

    private static readonly string[] WithOwnHosts =
        ["unshare", "--mount", "sh", "-c", "mount --bind hosts /etc/hosts && exec \"$@\"", "sh"];

    [Fact]
    public async Task Probes_differ_only_where_the_table_gives_a_reason()
    {
        await using var network = new CompanyNetwork();
        await network.StartAsync(Rows);
        network.Write("hosts", "127.0.0.1 localhost\n127.0.0.1 several.test\n127.0.0.3 several.test\n");
        network.Write("modules.yaml", "modules:\n" + string.Concat(Rows.Select(
            (row, number) => $"  row{number}: {{prober: http, http: {{{network.ToYaml(row)}}}}}\n")));
        var targets = Rows.Select((row, number) =>
            $"{{name = \"row{number}\", module = \"row{number}\", address = \"{network.GetUrl(row)}\"}}");
        var weir = network.Run([.. WithOwnHosts, .. network.CreateWeirCommand(WeirProcess.Binary, "weir.alloy", $$"""
            prometheus.exporter.blackbox "all" {
              config_file = "FOLDER/modules.yaml"
              targets     = [{{string.Join(", ", targets)}}]
            }
            """)]);
        var exporter = network.Run([.. WithOwnHosts, "prometheus-blackbox-exporter", "--config.file=modules.yaml",
            $"--web.listen-address={network.GetAddress("exporter")}"]);
        await network.AwaitListenersAsync(exporter, "exporter");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        client.DefaultRequestHeaders.Add("X-Prometheus-Scrape-Timeout-Seconds", "60");

        List<string> wrong = [];
        foreach (var (number, row) in Rows.Index())
        {
            var query = $"?module=row{number}&target={network.GetUrl(row)}";
            var ours = await ReadAsync(client, $"api/v0/component/prometheus.exporter.blackbox.all/metrics{query}");
            var theirs = await ReadAsync(client, $"http://{network.GetAddress("exporter")}/probe{query}");
            wrong.AddRange(Compare(row, ours, theirs).Select(difference => $"{row.Name}: {difference}"));
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.False(network.HasFirewallBeenAsked);
    }

    [Fact]
    public async Task Probes_and_pushes_use_no_issuer_that_was_once_downloaded()
    {
        var omitted = new ConnectionRow("omitted", true) { Chain = "published-leaf" };
        var sent = new ConnectionRow("sent", true) { Chain = "published-leaf+published" };
        await using var network = new CompanyNetwork();
        await network.StartAsync([omitted, sent]);
        var command = network.CreateWeirCommand(WeirProcess.Binary, "weir.alloy", $$"""
            prometheus.exporter.blackbox "all" {
              config  = "modules: {web: {prober: http} }"
              targets = [
                {name = "omitted", module = "web", address = "{{network.GetUrl(omitted)}}"},
                {name = "sent", module = "web", address = "{{network.GetUrl(sent)}}"},
              ]
            }
            loki.source.file "word" {
              targets    = [{__path__ = "FOLDER/word"}]
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint { url = "{{network.GetUrl(omitted)}}/push" }
            }
            """);
        string[] environment = [$"HOME={network.Folder}", $"SSL_CERT_FILE={network.Certificates.Join("root")}"];
        // .NET keeps the issuers that any program of the user has downloaded in this folder.
        var cache = Directory.CreateDirectory($"{network.Folder}/.dotnet/corefx/cryptography/x509stores/ca");
        using var issuer = X509CertificateLoader.LoadCertificateFromFile(network.Certificates.Join("published"));
        await File.WriteAllBytesAsync($"{cache}/{issuer.Thumbprint}.pfx", issuer.Export(X509ContentType.Pkcs12));

        var weir = network.Run([.. environment, .. command]);

        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        client.DefaultRequestHeaders.Add("X-Prometheus-Scrape-Timeout-Seconds", "60");
        await Eventually.SeeAsync("readiness", () => client.GetAsync("-/ready"), ready => ready.IsSuccessStatusCode);
        const string Probe = "api/v0/component/prometheus.exporter.blackbox.all/metrics?module=web&target=";
        Assert.Equal(0, (await ReadAsync(client, Probe + network.GetUrl(omitted)))["probe_success"]);
        Assert.Equal(1, (await ReadAsync(client, Probe + network.GetUrl(sent)))["probe_success"]);
        await weir.SaidAsync("is an intermediate CA that was not sent");
        Assert.DoesNotContain($"{network.GetPort(omitted.Name)} 204", network.Requests);
    }

    private static IEnumerable<string> Compare(
        ConnectionRow row, Dictionary<string, double> ours, Dictionary<string, double> theirs)
    {
        if (ours["probe_success"] != (row.Delivers ? 1 : 0)) yield return "Weir's result";
        if (theirs["probe_success"] != (row.DeliversWithGo ? 1 : 0)) yield return "blackbox_exporter's result";
        if (!row.Delivers || !row.DeliversWithGo) yield break;
        foreach (var name in Compared)
        {
            // Without a verified chain, blackbox_exporter reports the year 1, and Weir nothing.
            if (name == ChainExpiry && row.SkipsVerification) continue;
            // Weir keeps the certificate of an earlier hop. blackbox_exporter takes an HTTPS proxy's for the target's.
            if (name.Contains("ssl") && (row.Server.Contains("http://several") || IsPlainOverTls(row))) continue;
            if (ours.GetValueOrDefault(name) != theirs.GetValueOrDefault(name))
                yield return $"{name} is {ours.GetValueOrDefault(name)}, not {theirs.GetValueOrDefault(name)}";
        }
    }

    private static bool IsPlainOverTls(ConnectionRow row) => row.Chain.Length == 0 && row.Client.Contains("TLS_PROXY");

    private static async Task<Dictionary<string, double>> ReadAsync(HttpClient client, string url) =>
        (await client.GetStringAsync(url)).Split('\n').Select(line => line.Split(' '))
            .Where(words => words.Length == 2).ToDictionary(words => words[0], words => double.Parse(words[1], null));
}
