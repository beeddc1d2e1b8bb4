using System.IO.Enumeration;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Server;

/// <summary>Access from the same pod to a node that listens on all addresses without a token.</summary>
public sealed class LocalAccessTests : CommandTrial
{
    private const string GivenToken = "0123456789abcdef";

    private readonly ManualTime _time = new();
    private readonly RecordingLog _log = new();

    [Theory]
    [InlineData("POST", "/-/reload", "127.0.0.1", 200)]
    [InlineData("POST", "/-/reload", "::1", 200)]
    [InlineData("POST", "/-/reload", "::ffff:127.0.0.1", 200)]
    [InlineData("POST", "/-/reload", "192.0.2.1", 401)]
    [InlineData("GET", "/-/reload", "127.0.0.1", 401)]
    [InlineData("POST", "/api/v1/nodes/a/drain", "127.0.0.1", 401)]
    public async Task Only_a_reload_from_loopback_needs_no_token(string method, string path, string client, int status)
    {
        Assert.Equal(status, (await SendAsync(CreateAccess(), CreateRequest(method, path, client))).Status);
    }

    [Fact]
    public async Task The_reload_is_rejected_with_a_configured_token_without_Alloys_flags_and_from_a_web_page()
    {
        var fromPage = CreateRequest();
        fromPage.Request.Headers.Origin = "https://example.com";

        Assert.Equal(401, (await SendAsync(CreateAccess(GivenToken), CreateRequest())).Status);
        Assert.Equal(401, (await SendAsync(CreateAccess(isAlloy: false), CreateRequest())).Status);
        Assert.Equal(403, (await SendAsync(CreateAccess(), fromPage)).Status);
    }

    [Fact]
    public async Task A_failed_reload_has_details_only_for_a_caller_with_a_token()
    {
        var (access, authorized) = (CreateAccess(), CreateRequest());
        authorized.Request.Headers.Authorization = $"Bearer {access.OwnToken}";

        Assert.Equal((400, "the reload failed; see the node's log\n"), await SendAsync(access, CreateRequest(), 400));
        Assert.Equal((400, "details\n"), await SendAsync(access, authorized, 400));
    }

    [Fact]
    public async Task Rejections_are_logged_at_a_limited_rate_and_without_their_query()
    {
        var access = CreateAccess(GivenToken);

        for (var i = 0; i < 20; i++) await SendAsync(access, CreateRequest());
        _time.Advance(TimeSpan.FromMinutes(2));
        await SendAsync(access, CreateRequest());

        Assert.Equal(6, _log.Lines.Count);
        Assert.Matches("POST /-/reload.*127.0.0.1.*401.*suppressed=15", _log.Lines[^1]);
        Assert.DoesNotMatch("hunter2", _log.Lines[^1]);
    }

    [Fact]
    public async Task A_command_authenticates_with_a_private_file_that_ends_with_the_node()
    {
        var access = CreateAccess(isAlloy: false);
        await using var node = await AdminRig.StartAsync(
            access, new HealthRoutes(() => "", () => [], _ => Task.FromResult<IReadOnlyList<string>>([])));
        var (port, path) = (node.Address.Port, LocalTokenFile.GetPath(node.Address.Port));
        await File.WriteAllTextAsync(path, "left by a crash");

        using (LocalTokenFile.Create(new Uri($"http://0.0.0.0:{port}"), access, _log))
        {
            Assert.Equal(0, await InvokeAsync(WeirCommand.Create(), "reload", "--addr", node.Address.Authority));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
            Assert.Null(LocalTokenFile.Read(new Uri($"http://192.0.2.1:{port}")));
        }

        Assert.Equal(1, await InvokeAsync(WeirCommand.Create(), "reload", "--addr", node.Address.Authority));
    }

    [Fact]
    public async Task The_login_page_names_the_file_whose_token_admits_another_container_and_is_never_logged()
    {
        var (access, port) = (CreateAccess(isAlloy: false), LoopbackPort.Pick());
        var page = await File.ReadAllTextAsync($"{Repository.Root}/src/Node/Operate/Page/wwwroot/app.js");
        var glob = page.Split("sh -c 'grep -h . ")[1].Split('\'')[0];
        using var file = LocalTokenFile.Create(new Uri($"http://0.0.0.0:{port}"), access, _log);
        var token = await File.ReadAllTextAsync(LocalTokenFile.GetPath(port));
        var request = CreateRequest("GET", "/api/v1/overview", "192.0.2.1");
        request.Request.Headers.Authorization = $"Bearer {token}";

        Assert.True(FileSystemName.MatchesSimpleExpression(glob, LocalTokenFile.GetPath(port)));
        Assert.Equal(200, (await SendAsync(access, request)).Status);
        Assert.Equal(401, (await SendAsync(access, CreateRequest("GET", "/api/v1/overview", "192.0.2.1"))).Status);
        Assert.DoesNotContain(token, string.Concat(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_with_a_token_or_a_specific_address_writes_no_file()
    {
        Assert.Null(LocalTokenFile.Create(new Uri("http://0.0.0.0:1"), CreateAccess(GivenToken), _log));
        Assert.Null(LocalTokenFile.Create(new Uri("http://192.0.2.1:1"), CreateAccess(), _log));
    }

    [Fact]
    public async Task The_stored_token_is_private_outlasts_a_restart_and_is_replaced_when_it_is_damaged()
    {
        var first = CreateAccess(stored: OpenStoredToken());
        var token = ReadStoredToken();
        var restarted = CreateAccess(stored: OpenStoredToken());

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(StoredTokenPath));
        Assert.Equal(200, await SendTokenAsync(restarted, token));
        Assert.Equal(401, await SendTokenAsync(restarted, first.LocalToken));
        Assert.DoesNotContain(token, restarted.ShutAdvice + string.Concat(_log.Lines), StringComparison.Ordinal);

        await File.WriteAllTextAsync(StoredTokenPath, "short");
        var repaired = CreateAccess(stored: OpenStoredToken());

        Assert.Equal(200, await SendTokenAsync(repaired, ReadStoredToken()));
        Assert.Equal(401, await SendTokenAsync(repaired, token));
        Assert.Equal(401, await SendTokenAsync(repaired, "short"));
    }

    [Fact]
    public async Task The_stored_token_is_invalid_while_a_token_or_a_password_is_configured()
    {
        var access = CreateAccess(stored: OpenStoredToken());
        var basic = new HttpBasicOptions { Username = "admin", Password = new("a password") };

        access.Apply(new HttpBlockOptions { Auth = new HttpAuthOptions { Basic = basic } });
        Assert.Equal(401, await SendTokenAsync(access, ReadStoredToken()));

        access.Apply(new HttpBlockOptions());
        Assert.Equal(200, await SendTokenAsync(access, ReadStoredToken()));
        Assert.Equal(401, await SendTokenAsync(CreateAccess(GivenToken, stored: OpenStoredToken()), ReadStoredToken()));
    }

    [Fact]
    public void A_storage_that_cannot_take_the_token_is_logged_and_does_not_stop_the_node()
    {
        Assert.Null(StoredToken.Open(Path.Combine(Folder.FullName, "missing"), "", _log));
        Assert.Single(_log.Lines);
    }

    private string StoredTokenPath => Path.Combine(Folder.FullName, StoredToken.FileName);

    private StoredToken? OpenStoredToken() => StoredToken.Open(Folder.FullName, "", _log);

    private string ReadStoredToken() => File.ReadAllText(StoredTokenPath).Trim();

    private static async Task<int> SendTokenAsync(AdminAccess access, string token)
    {
        var request = CreateRequest("GET", "/api/v1/overview", "192.0.2.1");
        request.Request.Headers.Authorization = $"Bearer {token}";
        return (await SendAsync(access, request)).Status;
    }

    private AdminAccess CreateAccess(string? token = null, bool isAlloy = true, StoredToken? stored = null) =>
        new(new HttpBlockOptions(), AdminToken.Read(null, token), isPublic: true, _time)
        {
            AllowsSidecarReload = isAlloy, Log = _log, StoredToken = stored,
        };

    private static DefaultHttpContext CreateRequest(
        string method = "POST", string path = "/-/reload", string client = "127.0.0.1") => new()
    {
        Request = { Method = method, Path = path, Host = new("localhost:12345"), QueryString = new("?key=hunter2") },
        Connection = { RemoteIpAddress = IPAddress.Parse(client) },
    };

    private static async Task<(int Status, string Text)> SendAsync(
        AdminAccess access, DefaultHttpContext context, int routeStatus = 200)
    {
        using var body = new MemoryStream();
        context.Response.Body = body;
        await access.CheckAsync(context, passed => AdminServer.TextAsync(passed, routeStatus, "details"));
        return (context.Response.StatusCode, Encoding.UTF8.GetString(body.ToArray()));
    }
}
