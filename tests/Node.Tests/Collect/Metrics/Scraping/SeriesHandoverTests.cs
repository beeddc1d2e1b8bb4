using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

/// <summary>Staleness markers of series that can continue at another address.</summary>
public sealed class SeriesHandoverTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Honored_series_get_a_marker_only_if_no_other_target_continues_them(bool overlaps)
    {
        await using var rig = await ScrapeRig.StartAsync(
            context => context.Response.WriteAsync(context.Request.Path == "/old"
                ? "moved{instance=\"db\"} 1\nended{instance=\"db\"} 1\nown 1\n" : "moved{instance=\"db\"} 1\n"),
            options => options with { HonorLabels = true }, overlaps ? ["/old", "/new"] : ["/old"]);
        await rig.ScrapeAsync(overlaps ? 2 : 1);

        await rig.ChangeAsync("/new");
        await rig.PassAsync(ScrapeRig.Interval);
        var early = GetStaleNames(rig);
        await rig.PassAsync(4 * ScrapeRig.Interval);

        Assert.Equal(["own", "up"], early);
        Assert.Equal(["own", "up", "ended"], GetStaleNames(rig));
    }

    [Fact]
    public async Task A_target_that_returns_continues_its_honored_series()
    {
        await using var rig = await ScrapeRig.StartAsync(
            "a{instance=\"db\"} 1\n", options => options with { HonorLabels = true });
        await rig.ScrapeAsync();
        await rig.ChangeAsync([]);
        await rig.ScrapeAsync();

        await rig.ChangeAsync("/metrics");
        await rig.PassAsync(4 * ScrapeRig.Interval);

        Assert.Equal(["up"], GetStaleNames(rig));
    }

    [Fact]
    public async Task Honored_series_that_another_node_may_continue_get_no_marker()
    {
        await using var rig = await ScrapeRig.StartAsync("a{instance=\"db\"} 1\nown 1\n", options => options with
        {
            HonorLabels = true, Clustering = new ScrapeClusteringOptions { Enabled = true },
        });
        rig.Sharing = new Here();
        await rig.ScrapeAsync();

        await rig.ChangeAsync([]);
        await rig.ScrapeAsync();
        await rig.PassAsync(4 * ScrapeRig.Interval);

        Assert.Equal(["own", "up"], GetStaleNames(rig));
    }

    private static string[] GetStaleNames(ScrapeRig rig) =>
    [
        .. rig.Samples.Samples.Where(sample => sample.Contains("} NaN", StringComparison.Ordinal))
            .Select(sample => sample.Split("__name__=\"")[1].Split('"')[0])
            .Where(name => !name.StartsWith("scrape_", StringComparison.Ordinal)),
    ];

    private sealed class Here : IWorkSharing
    {
        public bool IsOurs(string component, ulong work) => true;
    }
}
