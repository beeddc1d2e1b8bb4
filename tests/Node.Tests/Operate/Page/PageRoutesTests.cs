using System.Net;
using System.Text.RegularExpressions;
using Weir.Node.Operate.Page;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.OperatingSystem.Http.Server;

namespace Weir.Node.Tests.Operate.Page;

public sealed partial class PageRoutesTests
{
    [Theory]
    [InlineData("/", "text/html")]
    [InlineData("/page/app.js", "text/javascript")]
    [InlineData("/page/screens/flow.js", "text/javascript")]
    [InlineData("/page/page.css", "text/css")]
    [InlineData("/page/icon.svg", "image/svg+xml")]
    public async Task Each_file_has_its_type_and_a_policy_that_runs_nothing_else(string path, string type)
    {
        await using var rig = await AdminRig.StartAsync(new PageRoutes());

        using var answer = await rig.Client.GetAsync(path);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(type, answer.Content.Headers.ContentType!.MediaType);
        var policy = Assert.Single(answer.Headers.GetValues("Content-Security-Policy"));
        Assert.StartsWith("default-src 'none'; script-src 'self'; style-src 'self';", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_browser_gets_a_file_once()
    {
        await using var rig = await AdminRig.StartAsync(new PageRoutes());
        using var first = await rig.Client.GetAsync("/page/app.js");
        using var again = new HttpRequestMessage(HttpMethod.Get, "/page/app.js");
        again.Headers.IfNoneMatch.Add(first.Headers.ETag!);

        using var answer = await rig.Client.SendAsync(again);

        Assert.Equal(HttpStatusCode.NotModified, answer.StatusCode);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync());
    }

    /// <summary>A module that is found only in another one delays the first paint.</summary>
    [Fact]
    public async Task The_start_names_every_module_and_a_browser_keeps_them()
    {
        await using var rig = await AdminRig.StartAsync(new PageRoutes());
        var (_, start) = await rig.GetAsync("/");
        var named = Named().Matches(start).Select(match => match.Groups[1].Value).ToList();

        var modules = typeof(PageRoutes).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith("page/", StringComparison.Ordinal) && Path.GetExtension(name) == ".js");
        foreach (var module in modules)
            Assert.Single(named, address => address.EndsWith(module["page".Length..], StringComparison.Ordinal));
        foreach (var address in named)
        {
            using var answer = await rig.Client.GetAsync(address);
            Assert.Equal(TimeSpan.FromDays(365), answer.Headers.CacheControl!.MaxAge);
        }
    }

    [Fact]
    public async Task A_node_with_a_token_serves_the_page_and_nothing_else_without_it()
    {
        var access = new AdminAccess(
            new HttpBlockOptions(), AdminToken.Read(null, "0123456789abcdef"), isPublic: true, TimeProvider.System);
        await using var rig = await AdminRig.StartAsync(access, new PageRoutes());

        Assert.Equal(HttpStatusCode.OK, (await rig.GetAsync("/")).Status);
        Assert.Equal(HttpStatusCode.OK, (await rig.GetAsync("/page/app.js")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await rig.GetAsync("/api/v1/cluster")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await rig.GetAsync("/pages")).Status);
    }

    [Theory]
    [InlineData("/graph", "/#/components")]
    [InlineData("/graph/", "/#/components")]
    [InlineData("/graph/import.file.a/b", "/#/components")]
    [InlineData("/component/loki.write.default", "/#/components/loki.write.default")]
    public async Task The_pages_of_Alloy_lead_to_the_components_without_a_token(string path, string screen)
    {
        var access = new AdminAccess(new HttpBlockOptions(), AdminToken.None(), isPublic: true, TimeProvider.System);
        await using var rig = await AdminRig.StartAsync(access, new PageRoutes());

        using var answer = await rig.Client.GetAsync(path);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        var reached = answer.RequestMessage!.RequestUri!;
        Assert.Equal(screen, reached.PathAndQuery + reached.Fragment);
    }

    /// <summary>The page works where there is no internet, and a file that is named wrongly would leave it
    /// empty.</summary>
    [Fact]
    public async Task Every_file_that_the_page_names_is_there()
    {
        await using var rig = await AdminRig.StartAsync(new PageRoutes());
        var (open, seen) = (new Queue<string>(["/"]), new HashSet<string>());
        while (open.TryDequeue(out var path))
        {
            if (!seen.Add(path)) continue;
            var (status, text) = await rig.GetAsync(path);
            Assert.True(status == HttpStatusCode.OK, $"{path} is named and not there");
            if (path.EndsWith("/preact.js", StringComparison.Ordinal)) continue;
            foreach (Match named in Named().Matches(text))
                open.Enqueue(new Uri(new Uri(rig.Address, path), named.Groups[1].Value).AbsolutePath);
        }

        Assert.Contains(seen, path => path.EndsWith("/screens/flow.js", StringComparison.Ordinal));
    }

    [GeneratedRegex("""(?:from |src=|href=)["']([^"'$#]+)["']""")]
    private static partial Regex Named();
}
