using System.CommandLine;
using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;
using Xunit.Abstractions;
using static Weir.EndToEnd.Tests.Secrets.CanaryOptions;

namespace Weir.EndToEnd.Tests.Secrets;

/// <summary>Puts a canary into every sensitive option of the schema, and searches all output for it.</summary>
public sealed class CanaryTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>Components that connect only to the addresses in their options.</summary>
    private static readonly string[] Clients =
    [
        "loki.write", "prometheus.remote_write", "prometheus.scrape", "otelcol.exporter.otlp", "discovery.http",
        "otelcol.exporter.otlphttp", "discovery.docker", "discovery.kubernetes", "loki.source.docker",
    ];

    /// <summary>They stop a process, never end, or sample for a long time. The bundle is searched separately.</summary>
    private static readonly string[] SkippedCommands =
        ["drain", "takeover", "giveback", "shadow", "top", "tail", "series", "patterns", "support"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-secrets-");
    private readonly ConfigurationReader _reader = new(Stability.Experimental, new ConfigurationFormat());
    private readonly WebhookSink _failing = new() { Status = 503 };
    private readonly WebhookSink _chat = new();
    private readonly List<string> _leaks = [];

    private string Notifications => string.Join('\n', _chat.Calls.Select(call => call.Body));

    public void Dispose()
    {
        _failing.Dispose();
        _chat.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void No_option_of_the_schema_shows_its_secret_in_a_text_a_diff_or_an_error()
    {
        var options = new CanaryOptions($"127.0.0.1:{_failing.Port}");
        List<string> texts =
        [
            .. options.ListAlloy().Select(option => option.Text),
            .. options.ListPromtail().Select(option => option.Root is "clients" or "server"
                ? $"{option.Root}:\n- {option.Text}" : $"scrape_configs:\n- {option.Root}:\n    {option.Text}"),
            .. options.ListEntries(typeof(TenantOptions)).Select(entry => $"tenants:\n- {entry}"),
            .. options.ListEntries(typeof(ProbeModule))
                .Select(entry => $"prometheus.exporter.blackbox \"a\" {{ config = `modules: {{a: {{{entry}}}}}` }}"),
        ];

        // The second form has lost its quotes.
        foreach (var text in texts.Union(texts.Select(text => text.Replace($"\"{Canary}\"", Canary))))
        {
            var file = new SourceFile("config", text);
            Search(text, ConfigurationDiff.Create([], [file]));
            Search(text, string.Concat(_reader.ReadFiles([file]).Findings.Select(DiagnosticRenderer.Render)));
        }

        output.WriteLine($"{texts.Count} options");
        Assert.InRange(texts.Count, 400, int.MaxValue);
        Assert.True(_leaks.Count == 0, string.Join('\n', _leaks));
    }

    [Fact]
    public async Task A_node_with_failing_clients_shows_no_secret()
    {
        var options = new CanaryOptions($"127.0.0.1:{_failing.Port}");
        var clients = options.ListAlloy()
            .Where(option => Clients.Contains(option.Root) && CanRun(option) && IsValid(option.Text))
            .DistinctBy(GetCodePath).ToList();
        Assert.Equal(Clients.Order(), clients.Select(option => option.Root).Distinct().Order());
        output.WriteLine($"{clients.Count} clients");
        var text = string.Concat(clients.Select(option => option.Text)) + ComposeSources(clients, options.Url);
        await using var weir = Start(text + ComposeOthers(options.Url));

        await Eventually.SeeAsync("two failing targets that differ only in a hidden value",
            () => RunAsync(weir, "status", "--json"), status => Regex.IsMatch(status, @"sig=[^""]*and 1 more"));
        await Eventually.SeeAsync("a notification about a scrape with parameters",
            () => Task.FromResult(Notifications), sent => sent.Contains("/metrics?sig="));
        await SearchNodeAsync(weir);

        // These fail while they load.
        foreach (var name in (string[])["remote.http \"a\"", "import.http \"a\"", "remotecfg"])
        {
            Write("config", $"{name} {{ url = \"{options.Url}\" }}\n{text}");
            Search(name, await RunAsync(weir, "reload") + await RunAsync(weir, "status") + weir.Log);
        }

        Assert.True(_leaks.Count == 0, string.Join('\n', _leaks));
    }

    [Fact]
    public async Task A_node_with_a_Promtail_file_shows_no_secret_before_or_after_a_typing_error()
    {
        var options = new CanaryOptions($"127.0.0.1:{LoopbackPort.Pick()}");
        var clients = options.ListPromtail().Where(option => option.Root == "clients" && CanRun(option))
            .Select(option => $"- url: {options.Url}\n  name: {option.Label}\n  {option.Text}\n")
            .Where(client => IsValid($"clients:\n{client}")).ToList();
        Assert.InRange(clients.Count, 5, int.MaxValue);
        var text = $$"""
            server: {log_level: debug}
            positions: {filename: {{_folder}}/positions}
            scrape_configs:
            - job_name: app
              static_configs:
              - labels: { __path__: {{Write("app.log", "a line\n")}} }
            clients:
            {{string.Concat(clients)}}
            """;
        await using var weir = Start(text);
        await weir.SaidAsync("refused");

        Write("config", text.Replace("bearer_token: ", "bearer_token = ").Replace("://", ":/"));
        await SearchNodeAsync(weir);

        Assert.True(_leaks.Count == 0, string.Join('\n', _leaks));
    }

    [Fact]
    public async Task A_query_that_ends_up_in_a_path_is_not_shown()
    {
        var url = $"http://127.0.0.1:{_failing.Port}/loki/api/v1/push&sig={Canary}";
        var text = $$"""
            loki.source.file "app" {
              targets    = [{__path__ = "{{Write("app.log", "a line\n")}}"}]
              forward_to = [loki.write.out.receiver]
            }
            loki.write "out" {
              endpoint { url = "{{url}}1" }
              endpoint { url = "{{url}}2" }
            }
            prometheus.scrape "path" {
              targets = [
                {__address__ = "127.0.0.1:{{_failing.Port}}"},
                {__address__ = "127.0.0.1:{{_failing.Port}}", __metrics_path__ = "/metrics?{{Canary}}", n = "2"},
              ]
              metrics_path    = "/metrics?sig={{Canary}}"
              scrape_interval = "2s"
              forward_to      = [prometheus.remote_write.out.receiver]
            }
            prometheus.remote_write "out" {
              endpoint { url = "{{url}}" }
            }
            remotecfg { url = "{{url}}" }

            """;
        await using var weir = Start(text + ComposeOthers(url));
        await Eventually.SeeAsync("three failing lanes", () => RunAsync(weir, "lanes"),
            lanes => Regex.Count(lanes, @"sig=\*\*\*.*503") == 3);

        await SearchNodeAsync(weir);
        Search("the tree", await RunAsync(weir, "status", "--tree"));
        foreach (var name in (string[])["remote.http \"a\"", "import.http \"a\""])
        {
            Write("config", $"{name} {{ url = \"{url}\" }}\n{text}");
            Search(name, await RunAsync(weir, "reload") + await RunAsync(weir, "status") + weir.Log);
        }

        Assert.True(_leaks.Count == 0, string.Join('\n', _leaks));
    }

    [Theory]
    [InlineData("url = sys.env(LOKI_URL)", "LOKI_URL")]
    [InlineData("bearer_token = sys.env(LOKI_TOKEN)", "LOKI_TOKEN")]
    [InlineData("bearer_token = sys.env(hunter2x)", "***")]
    public void The_hint_for_a_variable_without_quotes_has_its_name_unless_it_can_be_a_secret(string line, string name)
    {
        var file = new SourceFile("config", $"loki.write \"a\" {{\n endpoint {{\n {line}\n }}\n}}");

        var shown = string.Concat(_reader.ReadFiles([file]).Findings.Select(DiagnosticRenderer.Render));

        Assert.Contains($"sys.env(\"{name}\")", shown);
        Assert.DoesNotContain("hunter2x", shown);
    }

    /// <summary>Cloud credentials are looked up at fixed addresses, and the canary is no valid private key.</summary>
    private static bool CanRun(CanaryOption option) => !Regex.IsMatch(option.Path, "azuread|sigv4|google|/tls");

    /// <summary>Each client shows its own address, but all share the code for their other options.</summary>
    private static string GetCodePath(CanaryOption option) =>
        Regex.IsMatch(option.Path, "/(url|endpoint|host|api_server|targets)$")
            ? option.Path : option.Path.Split('/')[^1];

    private bool IsValid(string text) => _reader.ReadFiles([new SourceFile("config", text)]).Plans is not null;

    private string ComposeSources(List<CanaryOption> clients, string url)
    {
        return $$"""
            loki.source.file "app" {
              targets    = [{__path__ = "{{Write("app.log", "a line\n")}}"}]
              forward_to = [otelcol.receiver.loki.app.receiver, {{List("loki.write", "receiver")}}]
            }
            otelcol.receiver.loki "app" {
              output { logs = [{{List("otelcol.exporter", "input")}}] }
            }
            prometheus.exporter.blackbox "probe" {
              config  = "{modules: {http_2xx: {prober: http, http: {headers: {X-Id: {{Canary}} } } } } }"
              targets = [{name = "a", address = "{{url}}"}]
            }
            prometheus.scrape "probe" {
              targets         = prometheus.exporter.blackbox.probe.targets
              scrape_interval = "2s"
              forward_to      = [{{List("prometheus.remote_write", "receiver")}}]
            }

            """;

        string List(string root, string export) => string.Join(", ", clients
            .Where(option => option.Root.StartsWith(root, StringComparison.Ordinal))
            .Select(option => $"{option.Root}.{option.Label}.{export}"));
    }

    private string ComposeOthers(string url)
    {
        var targets = Enumerable.Range(1, 2).Select(number =>
            $"- targets: ['127.0.0.1:{_failing.Port}']\n  labels: {{__param_sig: {Canary}{number}, n: {number}}}\n");
        return $$"""
            logging { level = "debug" }
            local.file "token" { filename = "{{Write("token", Canary)}}" }
            discovery.file "two" { files = ["{{Write("targets.yaml", string.Concat(targets))}}"] }
            prometheus.scrape "two" {
              targets         = discovery.file.two.targets
              bearer_token    = local.file.token.content
              scrape_interval = "2s"
              forward_to      = []
            }
            alerting {
              problems     = "warning"
              problems_for = "0s"
              receiver {
                name           = "chat"
                type           = "webhook"
                url            = "{{_chat.Url}}/{{Canary}}"
                group_interval = "1s"
              }
              receiver {
                name = "failing"
                type = "slack"
                url  = "{{url}}"
              }
            }
            """;
    }

    private WeirProcess Start(string text) => WeirProcess.Start(
        Write("config", text), Path.Combine(_folder.FullName, "data"), "--stability.level=experimental");

    private async Task SearchNodeAsync(WeirProcess weir)
    {
        var commands = Weir.Node.WeirCommand.Create().Subcommands
            .Where(command => command.Options.Any(option => option.Name == "--addr")).Select(command => command.Name);
        foreach (var command in commands.Except(SkippedCommands)) Search(command, await RunAsync(weir, command));
        Search("alerts test", await RunAsync(weir, "alerts", "test"));
        await SearchRoutesAsync(weir);

        var path = Path.Combine(_folder.FullName, "bundle.tgz");
        await RunAsync(weir, "support", "-o", path);
        using var bundle = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        var content = await bundle.ReadToEndAsync();
        Assert.Contains("sig=***", content);
        Search("the bundle", content);
        Search("the log", weir.Log);
        Search("a notification", Notifications);
    }

    private async Task SearchRoutesAsync(WeirProcess weir)
    {
        using var http = new HttpClient { BaseAddress = await weir.AddressAsync() };
        var components = JsonNode.Parse(await http.GetStringAsync("/api/v1/components"))!.AsArray();
        var ids = components.Select(component => $"{component!["id"]}").ToList();
        // AccessTableTests keeps the table complete. A tail never ends, and the description is a fixed text.
        var paths = AccessTable.Routes.Where(route => route.Method is "GET" or "" && !route.Pattern.Contains("/tail"))
            .Where(route => !route.Pattern.Contains("/openapi.json"))
            .SelectMany(route => (route.Pattern.Contains("components/") ? ids : [HostName.Short])
                .Select(id => Regex.Replace(route.Pattern, "{.*?}", id)));
        foreach (var path in paths)
        {
            using var answer = await http.GetAsync(path.Contains("/series") ? $"{path}?seconds=1" : path);
            Search(path, await answer.Content.ReadAsStringAsync());
        }
    }

    private static async Task<string> RunAsync(WeirProcess weir, params string[] arguments)
    {
        var address = await weir.AddressAsync();
        await using var said = new StringWriter();
        await Weir.Node.OperatingSystem.Terminal.CommandLine.InvokeAsync(
            Weir.Node.WeirCommand.Create(), [.. arguments, "--addr", address.Authority],
            new InvocationConfiguration { Output = said, Error = said, ProcessTerminationTimeout = null });
        return said.ToString();
    }

    private void Search(string place, string text)
    {
        var at = text.IndexOf(Canary, StringComparison.Ordinal);
        if (at >= 0) _leaks.Add($"{place} shows: {text[Math.Max(0, at - 150)..(at + Canary.Length)]}");
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
