using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker;

[Collection(EngineCollection.Name)]
[Needs(Need.Docker, Need.Faketime)]
public sealed class CrashLoopAlertTests(EngineFixture engine) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-alerts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_crash_loop_is_one_message_through_the_shipped_rule_and_one_when_it_has_ended()
    {
        using var receiver = new WebhookSink();
        await using var loki = await LokiSink.StartAsync();
        var id = await engine.StartNamedAsync("crasher", "echo up; [ -e /ran ] && exit 137; : > /ran; sleep 600");
        await File.WriteAllTextAsync($"{_folder}/main.alloy", $$"""
            alerting {
              rule_files = ["{{Repository.Root}}/deploy/loki/rules.yaml"]
              problems   = "none"
            }
            loki.source.docker "all" {
              host       = "{{engine.Host}}"
              targets    = [{__meta_docker_container_id = "{{id}}", job = "docker"}]
              events     = true
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint { url = "{{loki.PushUrl}}" }
            }
            """);
        WeirProcess Start(string[] clock) => WeirProcess.Start($"{_folder}/main.alloy", $"{_folder}/data",
            clock.Append($"WEIR_NOTIFY_URL={receiver.Url}").Append("WEIR_NOTIFY_TYPE=webhook")
                .Select(variable => variable.Split('=')).ToDictionary(parts => parts[0], parts => parts[1]));
        Task SentAsync(WeirProcess node) =>
            Eventually.SeeAsync(
                "a message", () => node.MetricAsync("weir_alert_notifications_total"), sent => sent > 0);

        await using var weir = Start([]);
        await loki.WaitAsync(lines => lines.Any(), Eventually.Patience, "the first line");
        await engine.SignalAsync(id, "KILL");
        for (var crash = 0; crash < 4; crash++)
        {
            await engine.WaitAsync(id);
            await engine.StartAgainAsync(id);
        }

        await SentAsync(weir);
        await weir.StopAsync();
        await using var later = Start(FleetNode.ClockOf("+11m")); // skips the rule's window
        await SentAsync(later);

        Assert.Equal(["firing ContainerCrashLoop", "resolved ContainerCrashLoop"], receiver.Events);
        Assert.True(receiver.Calls[0].Has("exit_code=137") && receiver.Calls[0].Has("docker logs crasher"));
    }
}
