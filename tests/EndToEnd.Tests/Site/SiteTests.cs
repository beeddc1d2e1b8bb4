using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Node.Collect.Sources.Push;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Site;

[Needs(Need.Chromium, Need.MkDocs)]
public sealed class SiteTests : IDisposable
{
    private static readonly (string Query, string Page)[] Searches =
    [
        ("stack trace", "levels.html"), ("disk full", "troubleshooting.html"), ("tenant", "tenants.html"),
        ("source.gap", "reference/problems.html"),
    ];

    private readonly DirectoryInfo _site = Directory.CreateTempSubdirectory("weir-site-");

    public void Dispose() => _site.Delete(recursive: true);

    [Fact]
    public async Task The_manual_builds_strictly_is_searchable_on_a_phone_and_needs_no_other_host()
    {
        var configuration = Path.Combine(Repository.Root, "mkdocs.yml");
        (await Machine.RunAsync("/usr/bin/mkdocs", "build", "-q", "-s", "-f", configuration, "-d", _site.FullName))
            .Expect(0);
        await using var server = await ServeAsync();
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync(isPhone: true);
        var requested = new ConcurrentBag<string>();
        page.Request += (_, request) => requested.Add(request.Url);

        await page.GotoAsync($"{server.Address}index.html");
        await page.ClickAsync(".md-header__button[for=__search]");
        await Assertions.Expect(page.GetByText("Type to start searching")).ToBeVisibleAsync();

        var first = page.Locator(".md-search-result__link").First;
        foreach (var (query, expected) in Searches)
        {
            await page.FillAsync(".md-search__input", query);
            await page.PressAsync(".md-search__input", "End"); // the theme searches when a key is released
            await Assertions.Expect(page.Locator(
                $".md-search-result__item:first-child > a[href^='{server.Address}{expected}']").First)
                .ToBeVisibleAsync();
        }

        await first.ClickAsync();
        await Assertions.Expect(page.Locator("#sourcegap")).ToBeAttachedAsync();
        Assert.Equal(390, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        await AssertDiagramsAsync(page, $"{server.Address}project/index.html", count: 1);
        await AssertDiagramsAsync(page, $"{server.Address}project/ARCHITECTURE.html", count: 2);
        Assert.All(requested, url => Assert.StartsWith($"{server.Address}", url, StringComparison.Ordinal));
    }

    /// <summary>The site has no Mermaid renderer, so a diagram must be an image that the browser can decode.</summary>
    private static async Task AssertDiagramsAsync(IPage page, string url, int count)
    {
        await page.GotoAsync(url);

        var drawn = await page.EvaluateAsync<int>(
            "[...document.querySelectorAll('article img[src$=svg]')].filter(image => image.naturalWidth > 0).length");
        Assert.Equal(count, drawn);
        Assert.DoesNotMatch("(graph|flowchart) (LR|TD)", await page.InnerTextAsync("article.md-content__inner"));
    }

    private async Task<ApiServer> ServeAsync()
    {
        var types = new FileExtensionContentTypeProvider();
        var server = new ApiServer(new IPEndPoint(IPAddress.Loopback, 0), new ListenerSettings(), routes =>
            routes.MapGet("/{**path}", context =>
            {
                var file = _site.FullName + context.Request.Path.Value;
                if (File.Exists(file) && types.TryGetContentType(file, out var type))
                {
                    context.Response.ContentType = type;
                    return context.Response.SendFileAsync(file);
                }

                context.Response.StatusCode = StatusCodes.Status404NotFound;
                return Task.CompletedTask;
            }));
        await server.StartAsync(default);
        return server;
    }
}
