using System.Text.Json.Nodes;
using Weir.Node.Collect.Docker;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>From the text of <c>discovery.docker</c> to what the engine is asked, and to the targets.</summary>
public sealed class DockerDiscoveryArgumentTests
{
    private readonly ManualTime _time = new();
    private readonly RecordingHost _host;

    public DockerDiscoveryArgumentTests() => _host = new RecordingHost("discovery.docker.t", _time);

    [Theory]
    [InlineData("port = 9100", "172.17.0.2:9100 localhost")]
    [InlineData("host_networking_host = `node:1`", "172.17.0.2:80 node:1")]
    [InlineData("match_first_network = false", "10.0.0.2:80 172.17.0.2:80 localhost")]
    public async Task Arguments_say_how_containers_are_addressed(string argument, string expected)
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("a")["NetworkSettings"]!["Networks"]!["zoo"] = new JsonObject { ["IPAddress"] = "10.0.0.2" };
        engine.Put("b")["HostConfig"]!["NetworkMode"] = "host";
        await using var running = await StartAsync(engine.Host, argument);

        var addresses = (await TargetsAsync(any: "b")).Select(target => target["__address__"]);

        Assert.Equal(expected, string.Join(' ', addresses.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task A_container_that_no_event_tells_of_is_found_at_the_next_interval()
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("a");
        await using var running = await StartAsync(engine.Host, "refresh_interval = `2s`");
        await TargetsAsync(any: "a");

        engine.Put("b");
        var found = TargetsAsync(any: "b");
        while (await Task.WhenAny(found, _time.ArmedAsync(TimeSpan.FromSeconds(2))) != found) _time.AdvanceToNext();

        Assert.Equal(2, (await found).Count);
    }

    [Fact]
    public async Task An_engine_on_the_network_gets_the_filters_and_credentials()
    {
        var asked = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            var request = context.Request;
            if (request.Query["filters"].ToString().Contains("tier", StringComparison.Ordinal))
                asked.TrySetResult($"{request.Query["filters"]} {request.Headers.Authorization}");
            context.Response.StatusCode = 200;
            return context.Response.Body.WriteAsync("[]"u8.ToArray()).AsTask();
        });
        await using var running = await StartAsync($"tcp://127.0.0.1:{server.Port}", """
            bearer_token = "t0ken"
            filter {
              name   = "label"
              values = ["tier=front"]
            }
            """);

        Assert.Matches("\"label\":.\"tier=front\".* Bearer t0ken$", await asked.Task.WaitAsync(Signals.Patience));
    }

    private async Task<IReadOnlyList<IReadOnlyDictionary<string, string>>> TargetsAsync(string any) =>
        (await _host.ExportedAsync<DockerDiscoveryExports>($"the container {any}",
            found => found.Targets.Any(target => target["__meta_docker_container_id"] == any))).Targets;

    private Task<RunningComponent> StartAsync(string engine, string arguments) => RunningComponent.StartAsync(
        new DockerDiscovery(_host, given => DockerEngine.Connect(given.Host, given.Http, TimeProvider.System)),
        ComponentText.Read<DockerDiscoveryOptions>($"discovery.docker \"t\" {{\nhost = \"{engine}\"\n{arguments}\n}}"));
}
