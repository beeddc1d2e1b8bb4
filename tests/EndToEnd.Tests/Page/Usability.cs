using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

internal static class Usability
{
    /// <summary>Accessible, laid out correctly, and with no markup from a log line.</summary>
    public static async Task AssertAsync(IPage page)
    {
        using var axe = new StreamReader(typeof(Usability).Assembly.GetManifestResourceStream("axe.min.js")!);
        if (!await page.EvaluateAsync<bool>("'axe' in window")) await page.EvaluateAsync(await axe.ReadToEndAsync());
        Assert.Equal("", await page.EvaluateAsync<string>(
            "async () => (await axe.run()).violations.map(fault => `${fault.id}: ${fault.nodes[0].html}`).join()"));
        await Geometry.AssertAsync(page);
        await Expect(page.Locator("main img")).ToHaveCountAsync(0);
    }
}
