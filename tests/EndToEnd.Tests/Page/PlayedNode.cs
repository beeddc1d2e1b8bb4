using System.Collections.Concurrent;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>The web UI from the source tree, with an API that the test plays. No request leaves the browser.</summary>
public abstract class PlayedNode : IAsyncLifetime
{
    private Chromium _browser = null!;

    protected IPage Page { get; private set; } = null!;

    /// <summary>The JSON for each path below <c>/api/v1/</c>, with or without its query. Others get 404.</summary>
    protected ConcurrentDictionary<string, string> Answers { get; } = new(StringComparer.Ordinal);

    /// <summary>The path, query and body of each POST request.</summary>
    protected ConcurrentQueue<string> Posts { get; } = new();

    protected ILocator Main => Page.Locator("main");

    protected ILocator Notice => Page.Locator(".notices");

    public async Task InitializeAsync()
    {
        _browser = await Chromium.StartAsync();
        Page = await _browser.OpenAsync();
        await Page.RouteAsync("**/*", AnswerAsync);
    }

    public async Task DisposeAsync() => await _browser.DisposeAsync();

    protected Task OpenAsync(string screen) => Page.GotoAsync($"http://weir.test/#/{screen}");

    protected ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    private Task AnswerAsync(IRoute route)
    {
        const string api = "/api/v1/";
        var url = new Uri(route.Request.Url);
        if (!url.AbsolutePath.StartsWith(api, StringComparison.Ordinal))
        {
            var file = url.AbsolutePath == "/" ? "index.html" : url.AbsolutePath["/page/".Length..];
            return route.FulfillAsync(new() { Path = $"{Repository.Root}/src/Node/Operate/Page/wwwroot/{file}" });
        }

        var path = url.AbsolutePath[api.Length..];
        if (route.Request.Method == "POST") Posts.Enqueue($"{path}{url.Query} {route.Request.PostData}".Trim());
        var json = Answers.GetValueOrDefault(path + url.Query) ?? Answers.GetValueOrDefault(path);
        return route.FulfillAsync(new() { Status = json is null ? 404 : 200, Body = json ?? "not played" });
    }
}
