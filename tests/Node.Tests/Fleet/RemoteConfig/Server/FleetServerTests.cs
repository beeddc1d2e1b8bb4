using System.Buffers.Text;
using System.Net;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Fleet.RemoteConfig.Server;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Collectors;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Rollouts;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RemoteConfig.Server;

/// <summary>The server of configurations over HTTP, asked by Weir's own client, and as Alloy asks.</summary>
public sealed class FleetServerTests : IAsyncLifetime
{
    private const string First = "loki.echo \"one\" { }\n";
    private const string Second = "loki.echo \"two\" { }\n";

    private static readonly Dictionary<string, string> NoAttributes = [];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-fleet-");
    private readonly ProcessLog _log = new(TextWriter.Null, TimeProvider.System);
    private FleetService _fleet = null!;
    private FolderWatch _watch = null!;
    private AdminServer _server = null!;

    private string Configurations => Path.Combine(_folder.FullName, "configurations");

    public async Task InitializeAsync()
    {
        Directory.CreateDirectory(Configurations);
        var versions = new VersionFolder(Path.Combine(_folder.FullName, "server"));
        _fleet = new FleetService(
            new Rollout(versions.ReadState(), TimeSpan.Zero, together: 1), versions, TimeProvider.System);
        var reader = new ConfigurationReader(
            Stability.GenerallyAvailable, new ConfigurationFormat(false), new HostInspection());
        _watch = new FolderWatch(Configurations, reader, _fleet, _log, TimeProvider.System);
        _server = new AdminServer(
            new IPEndPoint(IPAddress.Loopback, 0), new AdminAccess(new HttpBlockOptions()), lineMax: 1 << 20);
        await _server.StartAsync([new CollectorRoutes(_fleet), new RolloutRoutes(_fleet)], default);
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    [Provokes("remotecfg.server_fails")]
    public async Task A_node_runs_what_the_server_gives_and_after_a_restart_what_it_gave_last()
    {
        Write("default.alloy", First);
        var options = new RemotecfgOptions { Url = _server.Address.ToString(), Id = "a", Name = "Anna" };

        var first = await RunAsync(options, HealthState.Healthy);
        var seen = Assert.Single(_fleet.View.Nodes);
        await _server.DisposeAsync();
        var next = await RunAsync(options, HealthState.Degraded, "remotecfg.server_fails");

        Assert.Equal((First, First), (first, next));
        Assert.Equal(("Anna", "default.alloy"), (seen.Name, seen.File));
    }

    [Fact]
    public async Task A_change_with_which_a_component_cannot_work_is_not_served()
    {
        Write("default.alloy", First);
        Write("default.alloy", "otelcol.receiver.otlp \"in\" {\n  output { }\n}\n");
        var options = new RemotecfgOptions { Url = _server.Address.ToString(), Id = "a" };

        Assert.Equal(First, await RunAsync(options, HealthState.Healthy));
    }

    [Fact]
    [Provokes("remotecfg.not_loaded")]
    public async Task A_node_that_trusts_a_key_runs_nothing_that_is_not_signed_with_it()
    {
        Write("default.alloy", First);
        var key = Path.Combine(_folder.FullName, "key.pem");
        using (var pair = System.Security.Cryptography.ECDsa.Create())
            await File.WriteAllTextAsync(key, pair.ExportSubjectPublicKeyInfoPem());

        var options = new RemotecfgOptions
        {
            Url = _server.Address.ToString(), Id = "a", Name = "a", PublicKeyFile = key,
        };

        var run = await RunAsync(options, HealthState.Unhealthy, "remotecfg.not_loaded");

        Assert.Null(run);
        Assert.Equal("a rejected it: the configuration cannot be trusted: it is not signed; sign it with "
            + "`weir sign-config --key-file=KEY FILE`", _fleet.View.Files.Single().Stopped);
    }

    [Fact]
    [Provokes("remotecfg.no_file")]
    public async Task A_node_without_a_file_says_which_to_write_and_is_shown_without_one()
    {
        var options = new RemotecfgOptions { Url = _server.Address.ToString(), Id = "a", Name = "Anna" };
        using var shown = new StringWriter();

        await RunAsync(options, HealthState.Unhealthy, "remotecfg.no_file");
        RolloutCommand.Print(_fleet.View, Screen.Of(shown));

        Assert.Contains("No file is served: add default.alloy", shown.ToString(), StringComparison.Ordinal);
        Assert.Matches("(?m)^Anna .* no matching file$", shown.ToString());
    }

    [Fact]
    [Provokes("remotecfg.tls")]
    public async Task A_server_with_an_unknown_certificate_is_named_with_the_block_to_check()
    {
        using var certificate = TlsTests.SelfSigned();
        await using var server = await LoopbackServer.StartAsync(https: https => https.ServerCertificate = certificate);
        var options = new RemotecfgOptions { Url = $"https://localhost:{server.Port}", Id = "a", Name = "a" };

        Assert.Null(await RunAsync(options, HealthState.Unhealthy, "remotecfg.tls"));
    }

    [Fact]
    [Provokes("remotecfg.not_tested")]
    public async Task A_trial_run_says_that_it_asks_no_server()
    {
        var host = new RecordingHost("remotecfg");
        await using var node = new RemotecfgSetting(host, CollectorFacts.None);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => node.RunAsync(new CancellationToken(true)));

        Assert.Equal(["remotecfg.not_tested"], host.Codes);
    }

    [Fact]
    public void A_file_with_mistakes_is_not_served_and_its_nodes_keep_the_last_good_one()
    {
        Write("default.alloy", First);
        var given = Ask("a", "");
        Write("default.alloy", "loki.echo {");
        Write("web.alloy", "logging { }");
        var next = Ask("b", "");
        var files = _fleet.View.Files;
        Write("default.alloy", Second);

        Assert.Equal(First, given.Content);
        Assert.Equal(First, next.Content);
        Assert.Contains("default.alloy:1:", files[0].Mistake, StringComparison.Ordinal);
        Assert.Contains("only allowed in the node's local files", files[1].Mistake, StringComparison.Ordinal);
        Assert.Equal(Second, Ask("a", given.Hash).Content);
        Assert.Equal("", _fleet.View.Files[0].Mistake);
    }

    [Fact]
    public void A_deleted_file_is_served_again_when_it_returns_with_the_same_text()
    {
        Write("default.alloy", First);
        File.Delete(Path.Combine(Configurations, "default.alloy"));
        _watch.Look();
        Assert.Empty(_fleet.View.Files);

        Write("default.alloy", First);

        Assert.Equal(First, Ask("a", "").Content);
    }

    [Fact]
    public void A_file_that_could_not_be_stored_is_served_once_the_storage_works_again()
    {
        var versions = Path.Combine(_folder.FullName, "server", "versions");
        Directory.Delete(versions);
        Write("default.alloy", First);
        Assert.NotEmpty(_fleet.View.Files.Single().Mistake);

        Directory.CreateDirectory(versions);
        _watch.Look();

        Assert.Equal(First, Ask("a", "").Content);
        Assert.Empty(_fleet.View.Files.Single().Mistake);
    }

    // Alloy uses GET for what changes nothing, with its whole configuration in the URL.
    [Fact]
    public async Task Alloy_is_answered_too()
    {
        Write("default.alloy", First);
        var request = new CollectorRequest("alloy", "", new Dictionary<string, string>
        {
            ["long"] = new string('x', 100_000),
        });
        var message = Base64Url.EncodeToString(CollectorMessages.Write(request));
        using var client = new HttpClient { BaseAddress = _server.Address };

        var bytes = await client.GetByteArrayAsync(
            $"collector.v1.CollectorService/GetConfig?base64=1&connect=v1&encoding=proto&message={message}");
        using var unknown = await client.GetAsync("collector.v1.CollectorService/GetConfig?encoding=json&message=x");

        Assert.True(CollectorMessages.TryRead(bytes, out CollectorAnswer? answer));
        Assert.Equal(First, answer.Content);
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, unknown.StatusCode);
    }

    private CollectorFacts Facts => new(
        "id", Path.Combine(_folder.FullName, "copies"), _ => Task.FromResult(""));

    /// <summary>Runs a node until it has said how it is, twice: then the server knows it too.</summary>
    /// <returns>The configuration that it runs; null for none.</returns>
    private async Task<string?> RunAsync(RemotecfgOptions options, HealthState state, params string[] codes)
    {
        var host = new RecordingHost("remotecfg");
        using var stop = new CancellationTokenSource();
        await using var node = new RemotecfgSetting(host, Facts);
        await node.ApplyAsync((object)options, default);
        var running = node.RunAsync(stop.Token);
        await host.ReportedAsync(state, "");
        node.Reloaded();
        await host.ReportedAsync(state, "", times: 2);
        Assert.Equal(codes, host.Codes);
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (host.LastExport as ServedConfiguration)?.File.Text;
    }

    private CollectorAnswer Ask(string id, string hash) =>
        _fleet.Answer(new CollectorRequest(id, hash, NoAttributes) { Outcome = ConfigurationOutcome.Applied });

    /// <summary>Writes a file that nobody is writing any more.</summary>
    private void Write(string name, string text)
    {
        var path = Path.Combine(Configurations, name);
        File.WriteAllText(path, text);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        Assert.True(_watch.Look());
    }
}
