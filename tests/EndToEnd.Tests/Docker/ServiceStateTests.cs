using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker;

[Collection(EngineCollection.Name)]
[Needs(Need.Docker)]
public sealed class ServiceStateTests(EngineFixture engine) : SinkTrial
{
    [Fact]
    public async Task Only_the_service_that_has_crashed_is_down_with_its_last_line()
    {
        await using var weir = Start(Configure($$"""
            discovery.docker "all" {
              host = "{{engine.Host}}"
              filter {
                name   = "name"
                values = ["states-db-1"]
              }
            }
            loki.source.docker "all" {
              host       = "{{engine.Host}}"
              targets    = discovery.docker.all.targets
              labels     = {service = "states-db"}
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """));
        using var http = new HttpClient { BaseAddress = await weir.AddressAsync() };
        string[] ids =
        [
            await RunAsync("stopped", "trap 'exit 1' TERM; sleep 600 & wait"), await RunAsync("job", "true"),
            await RunAsync("web", "sleep 600"),
            await RunAsync("db", "trap 'echo no space left; exit 1' HUP; echo started; sleep 600 & wait"),
        ];
        await Sink.WaitAsync(lines => lines.Any(), Eventually.Patience, "the first line");

        await engine.StopAsync(ids[0]);
        await engine.SignalAsync(ids[3], "HUP");

        await SeeAsync("db", "exited down no space left");
        await SeeAsync("stopped", "exited");
        await SeeAsync("job", "exited");
        await SeeAsync("web", "running");
        foreach (var id in ids) await engine.RemoveAsync(id);

        Task SeeAsync(string service, string expected) => Eventually.SeeAsync(expected, async () =>
        {
            var list = JsonNode.Parse(await http.GetStringAsync($"api/v1/services/status?name=states-{service}"))!;
            var row = list["services"]!.AsArray().FirstOrDefault();
            return $"{row?["state"]} {row?["trouble"]} {row?["findings"]!.AsArray().FirstOrDefault()?["example"]}";
        }, state => state.Trim() == expected);
    }

    private Task<string> RunAsync(string service, string script) =>
        engine.StartNamedAsync($"states-{service}-1", script, "com.docker.compose.service", $"states-{service}");
}
