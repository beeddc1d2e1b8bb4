using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Scraping;

/// <summary>Targets that two real nodes with the same configuration share.</summary>
[Needs(Need.RabbitMq)]
public sealed class SharedTargetsTests : IDisposable
{
    private const int Targets = 20;
    private const string Shown = "prometheus_scrape_targets_gauge";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-shared-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Each_target_is_scraped_by_one_node_and_by_the_other_when_that_is_killed()
    {
        var broker = await SharedBroker.AddVirtualHostAsync();
        await using var first = Start("first", broker);
        await using var second = Start("second", broker);
        await UntilAsync("both have some, together all", async () =>
            await first.MetricAsync(Shown) is > 0 and var some && some + await second.MetricAsync(Shown) == Targets);

        await first.KillAsync();

        await UntilAsync("the other has all", async () => await second.MetricAsync(Shown) == Targets);
    }

    private static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var late = new CancellationTokenSource(Patience);
        while (!await holds())
        {
            Assert.False(late.IsCancellationRequested, what);
            await Task.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    private WeirProcess Start(string name, string broker)
    {
        // Nobody listens there: who asks is what counts.
        var targets = Enumerable.Range(0, Targets).Select(i => $$"""{__address__ = "127.0.0.1:1", number = "{{i}}"}""");
        var path = Path.Combine(_folder.FullName, $"{name}.alloy");
        File.WriteAllText(path, $$"""
            cluster {
              brokers   = ["{{broker}}"]
              shards    = 1
              node_name = "{{name}}"
            }

            prometheus.scrape "shared" {
              targets         = [{{string.Join(", ", targets)}}]
              forward_to      = [prometheus.echo.out.receiver]
              scrape_interval = "1s"

              clustering {
                enabled = true
              }
            }

            prometheus.echo "out" { }
            """);
        return WeirProcess.Start(path, Path.Combine(_folder.FullName, name));
    }
}
