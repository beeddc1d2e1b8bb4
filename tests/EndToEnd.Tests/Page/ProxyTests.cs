using System.Collections.Concurrent;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>The web UI and the CLI behind real reverse proxies.</summary>
[Needs(Need.Chromium, Need.Nginx)]
public sealed class ProxyTests(PageTrial trial) : IClassFixture<PageTrial>, IAsyncLifetime
{
    private const string Token = "0123456789abcdef-token";
    private const string AllowedHost = $"--server.http.allowed-hosts={ReverseProxy.Name}";

    private static readonly string Recipe = Guide.ReadBlocks(ReverseProxy.GuidePage, "nginx", "nginx")[0];

    private readonly ConcurrentQueue<string> _complaints = new();
    private IPage _page = null!;

    public async Task InitializeAsync()
    {
        _page = await trial.Browser.OpenAsync();
        _page.PageError += (_, error) => _complaints.Enqueue(error);
    }

    public async Task DisposeAsync()
    {
        await _page.Context.CloseAsync();
        Assert.Empty(_complaints);
    }

    [Theory]
    [InlineData("/", "/", false)]
    [InlineData("/tools/weir/", "/", true)]
    [InlineData("/weir", "/weir", false)]
    public async Task Every_screen_works_behind_nginx(string path, string prefix, bool isBareAndStrips)
    {
        var node = await trial.StartAsync(AllowedHost, $"--server.http.ui-path-prefix={prefix}");
        var site = Recipe.Replace("location / ", $"location {path} ").Replace("TOKEN", trial.ReadGeneratedToken(node));
        if (isBareAndStrips) site = site.Replace("include", "#").Replace(":12345;", ":12345/;");
        await using var proxy = new ReverseProxy();
        await proxy.StartNginxAsync(site, (await node.AddressAsync()).Port);

        await UseEveryScreenAsync(proxy, path);
        await node.KillAsync();

        await _page.Locator("aside nav a").First.ClickAsync();
        await Expect(_page.GetByRole(AriaRole.Alert).First).ToContainTextAsync("proxy cannot reach the node");
    }

    [Fact]
    [Needs(Need.Caddy)]
    public async Task Every_screen_works_behind_Caddy()
    {
        var node = await trial.StartAsync(AllowedHost);
        await using var proxy = new ReverseProxy();
        var site = Guide.ReadBlocks(ReverseProxy.GuidePage, "Caddy", "caddyfile")[0];
        await proxy.StartCaddyAsync(
            site.Replace("TOKEN", trial.ReadGeneratedToken(node)), (await node.AddressAsync()).Port);

        await UseEveryScreenAsync(proxy, "/");
        await node.KillAsync();
    }

    [Fact]
    public async Task A_refusal_names_the_setting_that_ends_it()
    {
        var address = await trial.Node.AddressAsync();
        await using var proxy = new ReverseProxy();
        await proxy.StartNginxAsync($$"""
            server {
                listen 443;
                proxy_set_header Authorization "Bearer {{trial.ReadGeneratedToken(trial.Node)}}";
                location /bare/  { proxy_pass http://127.0.0.1:12345/; }
                location /named/ { proxy_pass http://127.0.0.1:12345/; include /etc/nginx/proxy_params; }
                location /kept/  { proxy_pass http://127.0.0.1:12345; }
            }
            """, address.Port);
        var root = $"http://{proxy.Authority}/bare/";

        await _page.GotoAsync($"http://{proxy.Authority}/named/");
        await Expect(_page.Locator("body")).ToContainTextAsync("--server.http.allowed-hosts");
        await _page.GotoAsync($"http://{proxy.Authority}/kept/");
        await Expect(_page.Locator("body")).ToContainTextAsync("--server.http.ui-path-prefix");
        Assert.Equal(403, await PressReloadAsync(root));
        await Expect(_page.Locator("body")).ToContainTextAsync("external_url");

        await File.AppendAllTextAsync(trial.Configuration, $"alerting {{ external_url = \"{root}\" }}\n");
        Assert.Equal(200, await PressReloadAsync($"{address}"));
        await Expect(_page.Locator(".open-access, .unloaded, .sign-out")).ToHaveCountAsync(0);
        Assert.Equal(200, await PressReloadAsync(root));
        await ReverseProxy.AssertOtherOriginsAreRefusedAsync(_page.Context, root);
    }

    [Fact]
    public async Task A_proxy_of_the_nodes_own_user_leads_to_the_login_page_or_else_to_a_warning()
    {
        await using var proxy = new ReverseProxy();
        await proxy.StartNginxAsync("""
            server {
                listen 443;
                location /plain/  { proxy_pass http://127.0.0.1:12345/; }
                location /hidden/ { proxy_pass http://127.0.0.1:12345/; proxy_http_version 1.1; }
            }
            """, (await trial.Node.AddressAsync()).Port);

        await _page.GotoAsync($"http://{proxy.Authority}/plain/");
        await Expect(_page.Locator(".locked")).ToContainTextAsync("reverse proxy");
        await Expect(_page.Locator(".locked")).ToContainTextAsync("spool/ui-token-1");
        await _page.GetByLabel("Token").FillAsync(trial.ReadGeneratedToken(trial.Node));
        await _page.Keyboard.PressAsync("Enter");
        await Expect(_page.Locator(".river")).ToBeVisibleAsync();

        await _page.GotoAsync($"http://{proxy.Authority}/hidden/");
        await Expect(_page.Locator(".open-access")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_password_and_a_token_work_together_until_the_user_signs_out()
    {
        var file = Path.ChangeExtension(trial.Configuration, "token");
        await File.WriteAllTextAsync(file, Token);
        var node = await trial.StartAsync("--server.http.token-file", file, "--server.http.ui-path-prefix=weir/");
        await using var proxy = new ReverseProxy();
        var site = Recipe.Replace(" ssl;", ";").Replace("location / ", "location /weir/ ");
        await proxy.StartNginxAsync(site.Replace("proxy_set_header", "#"), (await node.AddressAsync()).Port);
        var root = $"http://{proxy.Authority}/weir/";

        // The password is given once, so the test fails if the browser discards it.
        await _page.GotoAsync($"http://{ReverseProxy.Credentials}@{proxy.Authority}/weir/");
        await _page.GetByLabel("Stay signed in").CheckAsync();
        await _page.GetByLabel("Token").FillAsync(Token);
        await _page.Keyboard.PressAsync("Enter");
        await Expect(_page.Locator(".river")).ToBeVisibleAsync();
        var other = await _page.Context.NewPageAsync();
        await other.GotoAsync($"{root}#/lanes");
        await Expect(other.GetByRole(AriaRole.Table)).ToBeVisibleAsync();
        await Expect(other.Locator(".open-access")).ToHaveCountAsync(0);
        Assert.Empty(await _page.Context.CookiesAsync());

        await other.GetByText("Sign out").ClickAsync();
        await Expect(other.GetByLabel("Token")).ToBeVisibleAsync();
        await Expect(_page.GetByLabel("Token")).ToBeVisibleAsync();

        var address = $"{ReverseProxy.Credentials}@127.0.0.1:{proxy.Port}/weir";
        Assert.Equal(0, (await WeirCommand.RunAsync("nodes", "--addr", address, "--token-file", file)).ExitCode);
        var withoutToken = await WeirCommand.RunAsync("nodes", "--addr", address);
        Assert.Contains("--token-file", withoutToken.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", withoutToken.Errors, StringComparison.Ordinal);
        var withoutPassword = await WeirCommand.RunAsync("nodes", "--addr", address.Split('@')[1]);
        Assert.Contains("USER:PASSWORD@", withoutPassword.Errors, StringComparison.Ordinal);
        await node.KillAsync();
    }

    private async Task UseEveryScreenAsync(ReverseProxy proxy, string path)
    {
        var root = $"https://{proxy.Authority}{path.TrimEnd('/')}/";
        var failed = new ConcurrentQueue<string>();
        await _page.GotoAsync($"https://{ReverseProxy.Credentials}@{proxy.Authority}{path}");
        await Expect(_page.Locator(".river")).ToBeVisibleAsync();
        await Expect(_page.Locator(".open-access")).ToHaveCountAsync(0);
        _page.Response += (_, answer) =>
        {
            if (answer.Status is 401 or 403 or 404) failed.Enqueue($"{answer.Status} {answer.Url}");
        };

        await Menu.UnfoldAsync(_page);
        var listed = await _page.Locator("aside nav a").EvaluateAllAsync<string[]>("all => all.map(one => one.hash)");
        foreach (var screen in listed.Concat(["#/cluster", "#/rollouts", "#/logs/patterns"]))
        {
            await _page.GotoAsync(root + screen);
            var entry = screen == "#/logs/patterns" ? "#/logs" : screen;
            await Expect(_page.Locator($"aside [aria-current][href='{entry}']")).ToBeVisibleAsync();
            await Expect(_page.Locator("main h1")).ToBeVisibleAsync();
        }

        await _page.GotoAsync($"{root}#/tail");
        await trial.WriteUntilAsync(_page.GetByText("is lost").First);
        await _page.GotoAsync($"{root}#/logs");
        var download = await _page.RunAndWaitForDownloadAsync(() => _page.GetByText("Download CSV").ClickAsync());
        Assert.Contains("is lost", await File.ReadAllTextAsync(await download.PathAsync()), StringComparison.Ordinal);
        Assert.Equal(200, await PressReloadAsync(root));
        Assert.Empty(failed);
        await ReverseProxy.AssertOtherOriginsAreRefusedAsync(_page.Context, root);
    }

    private async Task<int> PressReloadAsync(string root)
    {
        await _page.GotoAsync($"{root}#/configuration");
        var button = _page.GetByRole(AriaRole.Button, new() { Name = "Reload" });
        return (await _page.RunAndWaitForResponseAsync(() => button.ClickAsync(), "**/-/reload")).Status;
    }
}
