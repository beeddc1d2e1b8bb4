using Weir.EndToEnd.Tests.Support;
using Weir.Node.Tests.Collect.Docker;

namespace Weir.EndToEnd.Tests.Docker;

/// <summary>What <c>logging { level = "debug" }</c> adds for a Docker pipeline.</summary>
public sealed class DebugLogTests : IDisposable
{
    private const string Text = "a line of the application";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-debug-").FullName;

    private string ConfigurationPath => Path.Combine(_folder, "config.alloy");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Targets_readers_and_failed_pushes_are_logged_once_and_lines_are_not()
    {
        await using var engine = await StartEngineAsync();
        await using var loki = await LokiSink.StartAsync();
        loki.Mood = () => SinkMood.Fail;
        await using var weir = await StartAsync("debug", engine, loki);

        await weir.SaidAsync("msg=\"push failed\"");
        loki.Mood = () => SinkMood.Accept;
        await loki.WaitAsync(lines => lines.Count() == 12, TimeSpan.FromMinutes(2), "a line of each container");
        // The log reaches the test through a pipe, so it can be behind the pushes.
        for (var number = 1; number <= 12; number++)
            await weir.SaidAsync($"reader started\" container=app-{number} ");
        var lines = weir.Log.Split('\n').Where(line => line.Contains("level=debug")).ToList();
        var configuration = await File.ReadAllTextAsync(ConfigurationPath);
        await File.WriteAllTextAsync(ConfigurationPath, configuration.Replace("/app-.*", "/app-."));
        using var client = new HttpClient();
        using var reloaded = await client.PostAsync(new Uri(await weir.AddressAsync(), "/-/reload"), null);

        await weir.SaidAsync("reader ended\" container=app-10 ");
        Assert.Single(lines, line => line.Contains("discovery.docker.all msg=\"target found\" target=noise"));
        Assert.Equal(12, lines.Count(line => line.Contains("discovery.relabel.apps msg=\"target kept\" target=app-")));
        Assert.EndsWith("target=noise", Assert.Single(lines, line => line.Contains("msg=\"target dropped")));
        Assert.Equal(12, lines.Count(line => line.Contains("reader started\" container=app-")));
        Assert.Contains(lines, line => line.Contains("msg=\"push failed\"") && line.Contains("status=50"));
        Assert.DoesNotContain(Text, weir.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_info_level_has_none_of_it()
    {
        await using var engine = await StartEngineAsync();
        await using var loki = await LokiSink.StartAsync();
        await using var weir = await StartAsync("info", engine, loki);

        await loki.WaitAsync(lines => lines.Count() == 12, TimeSpan.FromMinutes(2), "a line of each container");

        Assert.DoesNotContain("level=debug", weir.Log, StringComparison.Ordinal);
    }

    /// <summary>It has more containers than the log usually lets lines of one kind through.</summary>
    private static async Task<FakeEngine> StartEngineAsync()
    {
        var engine = await FakeEngine.StartAsync();
        foreach (var id in Enumerable.Range(1, 12).Select(number => $"app-{number}").Append("noise"))
        {
            engine.Put(id);
            engine.AnswerLog(id, async (query, answer, closed) =>
            {
                await answer.Body.WriteAsync(LogText.Frames(LogText.SinceOf(query), LogText.Out(1, Text)), closed);
                await answer.Body.FlushAsync(closed);
                await Task.Delay(Timeout.Infinite, closed);
            });
        }

        return engine;
    }

    private async Task<WeirProcess> StartAsync(string level, FakeEngine engine, LokiSink loki)
    {
        await File.WriteAllTextAsync(ConfigurationPath, $$"""
            logging { level = "{{level}}" }
            discovery.docker "all" { host = "{{engine.Host}}" }
            discovery.relabel "apps" {
              targets = discovery.docker.all.targets
              rule {
                source_labels = ["__meta_docker_container_name"]
                regex         = "/app-.*"
                action        = "keep"
              }
              rule {
                source_labels = ["__meta_docker_container_name"]
                target_label  = "container"
              }
            }
            loki.source.docker "apps" {
              host       = "{{engine.Host}}"
              targets    = discovery.relabel.apps.output
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint { url = "{{loki.PushUrl}}" }
            }
            """);
        return WeirProcess.Start(ConfigurationPath, Path.Combine(_folder, "storage"));
    }
}
