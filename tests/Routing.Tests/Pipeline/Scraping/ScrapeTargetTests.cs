using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Routing.Tests.Pipeline.Scraping;

public sealed class ScrapeTargetTests
{
    private static readonly TargetDefaults Defaults = new()
    {
        JobName = "prometheus.scrape.x",
        Parameters = new Dictionary<string, IReadOnlyList<string>> { ["module"] = ["a", "b c"] },
    };

    [Theory]
    [InlineData("http://u:pass@shop/", "http%3A%2F%2F***%40shop%2F")]
    [InlineData("u:pass@shop", "***%40shop")]
    [InlineData("http://shop/@me", "http%3A%2F%2Fshop%2F%40me")]
    public void The_password_of_a_probed_address_is_not_shown(string address, string shown) => Assert.Contains(
        $"target={shown}", Create(("__address__", "h:1"), ("__param_target", address)).Shown.ToString());

    [Fact]
    public void A_target_has_the_labels_and_the_address_that_Prometheus_gives_it()
    {
        var plain = Create(("__address__", "h:1"), ("team", "x"), ("__meta_y", "z"), ("__param_module", ""));
        var special = Create(
            ("__address__", "h:1"), ("job", "j"), ("instance", "i"), ("__scheme__", "https"),
            ("__metrics_path__", "/a b?c"), ("__param_module", "m"), ("__param_target", "t/1"),
            ("__scrape_interval__", "15s"), ("__scrape_timeout__", "1500ms"));

        Assert.Equal("http://h:1/metrics?module=a&module=b%20c", plain.Url.AbsoluteUri);
        Assert.Equal("""{instance="h:1", job="prometheus.scrape.x", team="x"}""", plain.Labels.ToString());
        Assert.Equal("https://h:1/a%20b%3Fc?module=m&module=b%20c&target=t%2F1", special.Url.AbsoluteUri);
        Assert.Equal("""{instance="i", job="j"}""", special.Labels.ToString());
        Assert.Equal((TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(1.5)), (special.Interval, special.Timeout));
    }

    [Fact]
    public void A_timeout_is_no_longer_than_a_timer_can_wait()
    {
        var target = Create(("__address__", "h:1"), ("__scrape_interval__", "8760h"), ("__scrape_timeout__", "8760h"));

        Assert.Equal(TimeSpan.FromDays(24), target.Timeout);
    }

    [Theory]
    [InlineData("__address__", "", "a target has no __address__")]
    [InlineData("__address__", "http://h:1/metrics", "not a host and a port")]
    [InlineData("__scheme__", "tcp", "h:1: __scheme__ is \"tcp\", not \"http\" or \"https\"")]
    [InlineData("__scrape_interval__", "15", "__scrape_interval__ is \"15\", not a duration")]
    [InlineData("__scrape_timeout__", "2m", "__scrape_timeout__ is longer than __scrape_interval__")]
    public void A_target_that_cannot_be_scraped_says_why(string name, string value, string expected)
    {
        var labels = new Dictionary<string, string> { ["__address__"] = "h:1", [name] = value };

        Assert.Null(ScrapeTarget.Create(labels, Defaults, new LabelSets(), out var problem));

        Assert.Contains(expected, problem, StringComparison.Ordinal);
    }

    private static ScrapeTarget Create(params (string Name, string Value)[] labels)
    {
        var target = ScrapeTarget.Create(
            labels.ToDictionary(label => label.Name, label => label.Value), Defaults, new LabelSets(), out var problem);
        Assert.Equal("", problem);
        return target!;
    }
}
