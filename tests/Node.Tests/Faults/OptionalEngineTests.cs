using Weir.Node.Tests.Collect.Docker;

namespace Weir.Node.Tests.Faults;

[Trait("Kind", "Slow")]
public sealed class OptionalEngineTests : InputTrial
{
    [Fact]
    public async Task An_optional_engine_is_missed_only_after_it_has_existed()
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("web");
        engine.AnswerLog("web", SourceTrial.Sends(staysOpen: true, LogText.Out(1, "from the container")));
        var socket = $"{Folder}/docker.sock";
        var configuration = $$"""
            discovery.docker "d" {
              host     = "unix://{{socket}}"
              optional = true
            }
            loki.source.docker "s" {
              host     = "unix://{{socket}}"
              optional = true
              targets  = discovery.docker.d.targets
              labels   = {job = "j"}
              {{Forward}}
            }
            {{Pipeline()}}
            """;
        await StartAsync(configuration);
        await StayHealthyAsync(TimeSpan.FromSeconds(20));
        await StopAsync();
        await StartAsync(configuration);
        await StayHealthyAsync(TimeSpan.FromSeconds(20));

        File.CreateSymbolicLink(socket, engine.Socket);
        await ExpectLineAsync("from the container");
        await StopAsync();
        File.Delete(socket);
        await StartAsync(configuration);

        await ExpectProblemsAsync("docker.socket_missing");
    }
}
