using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>The block that is suggested for an exporter that Weir lacks.</summary>
public sealed class SuggestedScrapeTests
{
    private const string Exporter = "prometheus.exporter.redis \"cache\" { }\n";

    private const string Destination = """
        prometheus.remote_write "mimir" {
          endpoint { url = "http://mimir/api/v1/push" }
        }

        """;

    private const string Relabel = """
        prometheus.relabel "few" { forward_to = [prometheus.remote_write.mimir.receiver] }

        """;

    private const string Scrape = """
        prometheus.scrape "old" {
          targets    = prometheus.exporter.redis.cache.targets
          forward_to = [prometheus.relabel.few.receiver]
        }

        """;

    [Theory]
    [InlineData("", "", "prometheus.remote_write.default")]
    [InlineData("", Destination, "prometheus.remote_write.mimir")]
    [InlineData(Scrape, Destination + Relabel, "prometheus.relabel.few")]
    public void It_loads_in_place_of_the_exporter_and_its_scrape(string scrape, string rest, string receiver)
    {
        var error = Assert.Single(Read(Exporter + scrape + rest).Findings, finding => finding.Example is not null);

        Assert.Contains($"forward_to = [{receiver}.receiver]", error.Example, StringComparison.Ordinal);
        Assert.Empty(Read(rest + error.Example + "\n").Errors);
    }

    private static ReadConfiguration Read(string text) =>
        new ConfigurationReader(Stability.GenerallyAvailable, new ConfigurationFormat())
            .Read([new SourceFile("a.alloy", text)]);
}
