using Microsoft.AspNetCore.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

/// <summary>A target that works, fails in one way, and works again.</summary>
public sealed class ScrapeRecoveryTests
{
    [Theory]
    [InlineData(403, "", "status")]
    [InlineData(404, "", "status")]
    [InlineData(500, "a 1\n", "status")]
    [InlineData(200, "{\"error\": \"the database is down\"}", "page")]
    [InlineData(200, "a 1\nAn error has occurred while serving metrics\n", "page")]
    [InlineData(200, "\n<html>Sign in</html>\n", "page")]
    public async Task A_failing_target_degrades_the_component_until_it_recovers(int status, string body, string reason)
    {
        var isBroken = false;
        await using var rig = await ScrapeRig.StartAsync(context =>
        {
            context.Response.StatusCode = isBroken ? status : 200;
            return context.Response.WriteAsync(isBroken ? body : "a 1\n");
        });
        await rig.ScrapeAsync();

        isBroken = true;
        await rig.ScrapeAsync();
        await rig.Host.ReportedAsync(HealthState.Degraded, "");
        isBroken = false;
        await rig.ScrapeAsync();

        Assert.Contains($"reason=\"{reason}\"}} 1", rig.Host.Metrics.Render(), StringComparison.Ordinal);
        Assert.Equal("1 target", rig.Host.LastHealth);
    }

    [Fact]
    public async Task A_target_without_samples_is_healthy()
    {
        await using var rig = await ScrapeRig.StartAsync("");

        await rig.ScrapeAsync();

        Assert.Equal("up", Assert.Single(rig.Status.Targets).Health);
        Assert.Equal("1 target", rig.Host.LastHealth);
    }
}
