using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The row of the fault matrix in which a target or an exporter is faster than its pipeline.</summary>
public sealed class BlockedScrapeTests : InputTrial
{
    private readonly TaskCompletionSource<PushAnswer> _answer = new();

    [Theory]
    [InlineData("[{__address__ = \"127.0.0.1:PORT\"}]")]
    [InlineData("prometheus.exporter.unix.u.targets")]
    [Trait("Kind", "Slow")]
    public async Task Skipped_scrapes_are_a_problem_until_the_endpoint_catches_up(string targets)
    {
        var random = new Random(1);
        var page = string.Concat(Enumerable.Range(0, 2000).Select(_ => $"a{{b=\"{random.GetHexString(800)}\"}} 1\n"));
        await File.WriteAllTextAsync($"{Folder}/a.prom", page);
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            return context.Response.WriteAsync(page);
        });
        await StartAsync($$"""
            prometheus.exporter.unix "u" {
              set_collectors = ["textfile"]
              textfile { directory = "{{Folder}}" }
            }
            prometheus.scrape "s" {
              targets         = {{targets.Replace("PORT", $"{server.Port}", StringComparison.Ordinal)}}
              scrape_interval = "1m"
              scrape_timeout  = "1m"
              forward_to      = [prometheus.remote_write.w.receiver]
            }
            prometheus.remote_write "w" {
              endpoint {
                url = "http://127.0.0.1:1/write"
                backlog {
                  max_bytes = "1MiB"
                  when_full = "block"
                }
              }
            }
            """);
        await UntilAsync("skipped scrapes", async () =>
            await CheckAsync() == 1 && $"{Output}".Contains("[scrape.blocked]", StringComparison.Ordinal));

        _answer.SetResult(ScriptedPushClient.Accepted);

        await ExpectHealthyAsync();
    }

    protected override IPushClient OpenEndpoint(string destination) => new LateEndpoint(_answer.Task);

    private sealed class LateEndpoint(Task<PushAnswer> answer) : IPushClient
    {
        public ValueTask<PushAnswer> PushAsync(
            IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
            Func<bool>? mayLeave = null) => new(answer.WaitAsync(cancel));

        public void Dispose()
        {
        }
    }
}
