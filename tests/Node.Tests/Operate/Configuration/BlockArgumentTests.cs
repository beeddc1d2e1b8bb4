using System.Net;
using System.Security.Cryptography;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Operate.Configuration.Local;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Protocol.Collectors;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>The arguments of the blocks that set up the node or shape its graph, from their text to their effect.
/// </summary>
public sealed class BlockArgumentTests : IAsyncLifetime
{
    private readonly ShortTime _time = new();
    private readonly ConfiguredGraph _graph;

    public BlockArgumentTests() => _graph = new ConfiguredGraph(_time);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    [Theory]
    [InlineData("logging {\n level = \"warn\"\n format = \"json\"\n write_to = [OUT]\n}", "\"msg\":\"second\"")]
    [InlineData("logging {\n level = \"\"\n format = \"\"\n write_to = [OUT]\n}", "msg=first")]
    public async Task The_log_has_its_level_and_format_and_goes_to_receivers(string text, string expected)
    {
        await _graph.LoadAsync(text);

        _graph.ProcessLog.Write(LogSeverity.Debug, "test", "never");
        _graph.ProcessLog.Write(LogSeverity.Info, "test", "first");
        _graph.ProcessLog.Write(LogSeverity.Warn, "test", "second");

        Assert.Contains(expected, (await _graph.Receiver.LinesAsync(1))[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_of_Windows_is_refused() => Assert.Contains(
        "Weir logs to stderr", await _graph.TryLoadAsync("logging { destination = \"windows_event_log\" }"),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("filter { paths = [\"/-/ready\"] }", HttpStatusCode.Unauthorized, HttpStatusCode.OK)]
    [InlineData("filter {\n paths = [\"/-/ready\"]\n authenticate_matching_paths = false\n}", HttpStatusCode.OK,
        HttpStatusCode.Unauthorized)]
    public async Task The_filter_says_which_paths_need_the_password(
        string filter, HttpStatusCode ready, HttpStatusCode healthy)
    {
        await using var admin = await AdminRig.StartAsync(
            _graph.Access, new HealthRoutes(() => "", () => [], _ => Task.FromResult<IReadOnlyList<string>>([])));

        await _graph.LoadAsync(
            $"http {{\n auth {{\n basic {{\n username = \"u\"\n password = \"p\"\n}}\n {filter}\n}}\n}}");

        Assert.Equal(ready, (await admin.GetAsync("/-/ready")).Status);
        Assert.Equal(healthy, (await admin.GetAsync("/-/healthy")).Status);
    }

    [Fact]
    public async Task TLS_that_comes_with_a_reload_says_that_it_needs_a_restart()
    {
        await using var admin = await AdminRig.StartAsync(_graph.Access);

        await _graph.LoadAsync("http {\n tls {\n cert_file = \"c\"\n key_file = \"k\"\n}\n}");

        await _graph.Log.SeenAsync("this tls block is not in effect");
    }

    [Theory]
    [InlineData("key_file = \"k\"", "k")]
    [InlineData("key_pem = local.file.f.content", null)]
    [InlineData("key_file = \"k\"\n client_auth_type = \"RequireAndVerifyClientCert\"\n"
        + " client_ca_pem = local.file.f.content", null)]
    public void TLS_is_known_at_load_though_the_password_is_not(string tls, string? key)
    {
        var read = _graph.Read($$"""
            local.file "f" { filename = "password" }
            http {
              auth {
                basic {
                  username = "u"
                  password = local.file.f.content
                }
              }
              tls {
                cert_file = "c"
                {{tls}}
              }
            }
            """);

        Assert.Empty(read.Errors);
        Assert.Equal(key, read.AdminTls?.KeyFile);
    }

    [Theory]
    [InlineData("collection = [{name = \"a-b\", port = 1}]\n id = \"name\"", "foreach_a_b_1")]
    [InlineData("collection = [\"abc\"]\n hash_string_id = true", "foreach_ba7816bf8f01cfea_1")]
    public async Task Items_of_a_loop_are_named_as_it_says(string arguments, string name)
    {
        await _graph.LoadAsync(
            $"foreach \"f\" {{\n {arguments}\n var = \"item\"\n template {{\n loki.echo \"e\" {{ }}\n}}\n}}");

        Assert.Contains(_graph.Ids, id => id.Contains(name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_polled_file_is_read_at_each_period_and_may_be_a_secret()
    {
        _graph.Write("token", "first");

        await _graph.LoadAsync("""
            local.file "f" {
              filename       = "FOLDER/token"
              detector       = "poll"
              poll_frequency = "20ms"
              is_secret      = true
            }
            """);
        _graph.Write("token", "second");

        await _graph.UntilAsync("the new content", () =>
            ((ContentExports)_graph["local.file.f"].Exports!).Content is SecretValue read && read.Reveal() == "second");
    }

    [Theory]
    [InlineData("local.file \"x\" {\n filename = \"FOLDER/a\"\n poll_frequency = YEAR\n}")]
    [InlineData("loki.source.docker \"x\" {\n host = \"unix://FOLDER/none\"\n targets = []\n forward_to = []\n"
        + " refresh_interval = YEAR\n}")]
    public async Task A_wait_of_a_year_is_as_long_as_a_timer_can_be(string component)
    {
        _graph.Write("a", "");

        await _graph.LoadAsync(component.Replace("YEAR", "\"8760h\""));

        await _graph.UntilAsync("a long wait", () => _time.Longest > TimeSpan.FromDays(1));
        Assert.InRange(_time.Longest.TotalDays, 1, 49);
    }

    [Fact]
    public async Task The_server_of_configurations_learns_who_asks_and_has_to_sign()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _graph.Write("key.pem", key.ExportSubjectPublicKeyInfoPem());
        await using var server = await LoopbackServer.StartAsync(async context =>
        {
            (context.Response.StatusCode, context.Response.ContentType) = (200, "application/proto");
            await context.Response.Body.WriteAsync(
                CollectorMessages.Write(new CollectorAnswer("loki.echo \"served\" { }", "h", IsUnchanged: false)));
        });
        _graph.Makers["remotecfg"] =
            host => new RemotecfgSetting(host, new CollectorFacts("own", _graph.Folder, _ => Task.FromResult("")));

        await _graph.LoadAsync($$"""
            remotecfg {
              url             = "http://127.0.0.1:{{server.Port}}"
              id              = "n1"
              name            = "first"
              attributes      = {zone = "north"}
              poll_frequency  = "17s"
              public_key_file = "FOLDER/key.pem"
              bearer_token    = "t"
            }
            """);
        await _graph.Log.SeenAsync("cannot be trusted");
        await _graph.UntilAsync("the wait for the next poll", () => _time.WasAsked(17_000));

        Assert.True(CollectorMessages.TryRead(server.Seen.First().Body, out CollectorRegistration? asking));
        Assert.Equal(("n1", "first", "north"), (asking.Id, asking.Name, asking.Attributes["zone"]));
        Assert.Equal("Bearer t", server.Seen.First().Headers.Authorization.ToString());
    }
}
