using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Tests.OperatingSystem.Http.Server;

/// <summary>What a web page in an operator's browser can make of the admin listener: nothing.</summary>
public sealed class RequestOriginTests
{
    private const string Token = "0123456789abcdef-token";
    private const string WebSocketHead =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
        + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

    private int _reloads;

    [Theory]
    [InlineData("evil.example")]
    [InlineData("evil.example:PORT")]
    [InlineData("localhost.evil.example:PORT")]
    [InlineData("127.0.0.1.evil.example:PORT")]
    [InlineData("evillocalhost:PORT")]
    [InlineData("192.0.2.1:PORT")]
    [InlineData("[2001:db8::1]:PORT")]
    [InlineData("0.0.0.0:PORT")]
    [InlineData("2130706433:PORT")]
    [InlineData("")]
    public async Task A_host_that_is_not_this_nodes_is_refused(string host)
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());

        var reading = await AskAsync(rig, "GET /api/v1/components HTTP/1.1", $"Host: {host}\r\n");
        var reloading = await AskAsync(rig, "POST /-/reload HTTP/1.1", $"Host: {host}\r\nContent-Length: 0\r\n");

        Assert.Equal((403, 403, 0), (reading.Status, reloading.Status, _reloads));
        Assert.Contains("--server.http.allowed-hosts", reading.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET http://evil.example/api/v1/components HTTP/1.1", "Host: localhost\r\n")]
    [InlineData("GET http://evil.example/api/v1/components HTTP/1.1", "Host: evil.example\r\n")]
    [InlineData("GET /api/v1/components HTTP/1.1", "Host: localhost\r\nHost: evil.example\r\n")]
    [InlineData("GET /api/v1/components HTTP/1.1", "Host: evil.example\r\nX-Forwarded-Host: localhost\r\n")]
    [InlineData("GET /api/v1/components HTTP/1.1", "")]
    [InlineData("GET /api/v1/components HTTP/1.0", "")]
    public async Task No_other_way_to_write_a_request_gets_around_that(string request, string headers)
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());

        var (status, _) = await AskAsync(rig, request, headers);

        Assert.InRange(status, 400, 403);
    }

    [Theory]
    [InlineData("127.0.0.1:PORT")]
    [InlineData("127.0.0.1")]
    [InlineData("localhost:PORT")]
    [InlineData("LocalHost:8080")]
    [InlineData("localhost.:PORT")]
    [InlineData("[::1]:PORT")]
    [InlineData("weir.localhost:PORT")]
    public async Task Names_and_addresses_of_loopback_are_answered(string host)
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());

        var (status, _) = await AskAsync(rig, "GET /api/v1/components HTTP/1.1", $"Host: {host}\r\n");

        Assert.Equal(200, status);
    }

    [Theory]
    [InlineData("Origin: http://evil.example\r\n")]
    [InlineData("Origin: null\r\n")]
    [InlineData("Origin:\r\n")]
    [InlineData("Origin: http://localhost:3000\r\n")]
    [InlineData("Origin: http://127.0.0.1:PORT@evil.example\r\n")]
    [InlineData("Origin: http://127.0.0.1:PORT\r\nOrigin: http://evil.example\r\n")]
    [InlineData("Origin: http://127.0.0.1:PORT, http://evil.example\r\n")]
    [InlineData("Sec-Fetch-Site: cross-site\r\n")]
    [InlineData("Sec-Fetch-Site: same-site\r\n")]
    [InlineData("Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n")]
    [InlineData("Origin: http://evil.example\r\nSec-Fetch-Site: same-origin\r\n")]
    public async Task A_page_of_another_origin_changes_nothing(string headers)
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());
        headers = $"Host: 127.0.0.1:PORT\r\nContent-Type: text/plain\r\nContent-Length: 0\r\n{headers}";

        var (status, _) = await AskAsync(rig, "POST /-/reload HTTP/1.1", headers);
        var (overridden, _) = await AskAsync(
            rig, "GET /api/v1/components HTTP/1.1", $"{headers}X-HTTP-Method-Override: POST\r\n");
        var (read, _) = await AskAsync(rig, "GET /-/reload HTTP/1.1", headers);

        Assert.Equal((403, 403, 0), (status, read, _reloads));
        Assert.True(overridden is 403 or 200, "a GET stays a GET");
    }

    [Theory]
    [InlineData("Origin: http://evil.example\r\n", 403)]
    [InlineData("Origin: null\r\n", 403)]
    [InlineData("Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: websocket\r\n", 403)]
    [InlineData("Origin: http://127.0.0.1:PORT\r\nSec-Fetch-Site: same-origin\r\n", 101)]
    [InlineData("", 101)]
    public async Task A_web_socket_opens_for_pages_of_this_origin_and_for_programs(string headers, int expected)
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());

        var (status, _) = await AskAsync(
            rig, "GET /socket HTTP/1.1", $"Host: 127.0.0.1:PORT\r\n{WebSocketHead}{headers}");

        Assert.Equal(expected, status);
    }

    [Theory]
    [InlineData("POST", "")]
    [InlineData("POST", "Origin: http://127.0.0.1:PORT\r\nSec-Fetch-Site: same-origin\r\n")]
    [InlineData("GET", "")]
    [InlineData("GET", "Sec-Fetch-Site: none\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n")]
    [InlineData("GET", "User-Agent: curl/7.88.1\r\n")]
    [InlineData("GET", "User-Agent: Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4.0\r\n")]
    [InlineData("GET", "User-Agent: Mozilla/5.0\r\nSec-Fetch-Site: none\r\n")]
    [InlineData("POST", "User-Agent: Mozilla/5.0\r\nOrigin: http://127.0.0.1:PORT\r\n")]
    public async Task A_program_or_a_page_of_this_origin_reloads(string method, string headers)
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());

        var (status, _) = await AskAsync(
            rig, $"{method} /-/reload HTTP/1.1", $"Host: 127.0.0.1:PORT\r\nContent-Length: 0\r\n{headers}");

        Assert.Equal((200, 1), (status, _reloads));
    }

    [Fact]
    public async Task A_browser_over_plain_HTTP_reads_but_cannot_reload_with_GET()
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());
        const string headers = "Host: 127.0.0.1:PORT\r\nUser-Agent: Mozilla/5.0 (X11; Linux x86_64) Firefox/128.0\r\n";

        var (reload, _) = await AskAsync(rig, "GET /-/reload HTTP/1.1", headers);
        var (read, _) = await AskAsync(rig, "GET /-/ready HTTP/1.1", headers);

        Assert.Equal((403, 200, 0), (reload, read, _reloads));
    }

    [Fact]
    public async Task A_link_of_another_page_shows_what_changes_nothing()
    {
        await using var rig = await AdminRig.StartAsync(Access(), Parts());

        var (status, _) = await AskAsync(rig, "GET /api/v1/components HTTP/1.1",
            "Host: 127.0.0.1:PORT\r\n"
            + "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n");

        Assert.Equal(200, status);
    }

    [Theory]
    [InlineData("weir.example.com", "weir.example.com:8080", 200)]
    [InlineData("Weir.Example.com.", "weir.example.com", 200)]
    [InlineData("10.0.0.5", "10.0.0.5:PORT", 200)]
    [InlineData("2001:db8::1", "[2001:db8::1]:PORT", 200)]
    [InlineData("weir.example.com", "other.example.com", 403)]
    public async Task An_operator_names_further_hosts(string allowed, string host, int expected)
    {
        var access = new AdminAccess(new HttpBlockOptions())
        {
            Hosts = new AllowedHosts(IPAddress.Loopback, [allowed]),
        };
        await using var rig = await AdminRig.StartAsync(access, Parts());

        var (status, _) = await AskAsync(rig, "GET /api/v1/components HTTP/1.1", $"Host: {host}\r\n");

        Assert.Equal(expected, status);
    }

    [Theory]
    [InlineData("/-/ready", "", 200)]
    [InlineData("/metrics", "", 200)]
    [InlineData("/api/v1/components", "", 401)]
    [InlineData("/api/v1/components", $"Authorization: Bearer {Token}\r\n", 200)]
    [InlineData("/api/v1/components", $"Authorization: Bearer {Token}\r\nOrigin: http://grafana:3000\r\n", 200)]
    public async Task On_a_public_address_the_name_of_a_service_counts(string path, string headers, int expected)
    {
        var access = new AdminAccess(
            new HttpBlockOptions(), AdminToken.Read(null, Token), isPublic: true, TimeProvider.System)
        {
            MetricsArePublic = true,
        };
        await using var rig = await AdminRig.StartAsync(access, Parts());

        var (status, _) = await AskAsync(rig, $"GET {path} HTTP/1.1", $"Host: weir:12345\r\n{headers}");

        Assert.Equal(expected, status);
    }

    [Fact]
    public async Task A_password_that_the_browser_sends_by_itself_does_not_let_a_page_of_another_origin_in()
    {
        var basic = new HttpBasicOptions { Username = "a", Password = new Secret("b") };
        var access = new AdminAccess(
            new HttpBlockOptions { Auth = new HttpAuthOptions { Basic = basic } }, AdminToken.None(), isPublic: true,
            TimeProvider.System);
        await using var rig = await AdminRig.StartAsync(access, Parts());
        const string headers = "Host: weir:12345\r\nContent-Length: 0\r\nAuthorization: Basic YTpi\r\n";

        var (foreign, _) = await AskAsync(rig, "POST /-/reload HTTP/1.1", headers + "Origin: http://evil.example\r\n");
        var (own, _) = await AskAsync(rig, "POST /-/reload HTTP/1.1", headers);

        Assert.Equal((403, 200, 1), (foreign, own, _reloads));
    }

    [Theory]
    [InlineData("https://allowed.test:8443", "same-origin", 200)]
    [InlineData("http://[::1]:8080", "same-origin", 200)]
    [InlineData("https://allowed.test:8443", "same-site", 403)]
    [InlineData("https://allowed.test:8443", "none", 403)]
    [InlineData("http://allowed.test:8080", "", 403)]
    [InlineData("https://other.test", "same-origin", 403)]
    [InlineData("http://external.test", "", 200)]
    [InlineData("http://external.test", "cross-site", 403)]
    [InlineData("http://external.test:81", "", 403)]
    [InlineData("https://external.test", "", 403)]
    public async Task An_origin_may_differ_from_the_host_only_behind_a_known_proxy(string origin, string site, int code)
    {
        var access = new AdminAccess(new HttpBlockOptions())
        {
            Hosts = new AllowedHosts(IPAddress.Loopback, ["allowed.test"]),
            ExternalUrl = new Uri("http://external.test:80/weir/"),
        };
        await using var rig = await AdminRig.StartAsync(access, Parts());

        var (status, _) = await AskAsync(rig, "GET /-/reload HTTP/1.1",
            $"Host: 127.0.0.1:PORT\r\nOrigin: {origin}\r\n{(site.Length > 0 ? $"Sec-Fetch-Site: {site}\r\n" : "")}");

        Assert.Equal(code, status);
    }

    [Theory]
    [InlineData("/weir/", "/weir/-/ready", 200)]
    [InlineData("/weir/", "/-/ready", 200)]
    [InlineData("/weir/", "/weir/metrics", 401)]
    [InlineData("/weir/", "/weird/-/ready", 404)]
    [InlineData("/api", "/api/v1/components", 200)]
    public async Task A_path_prefix_keeps_the_routes_at_the_root_and_their_rules(string prefix, string path, int code)
    {
        var auth = new HttpAuthOptions
        {
            Basic = new() { Username = "a", Password = new Secret("b") }, Filter = new() { Paths = ["/metrics"] },
        };
        await using var server = new AdminServer(
            new IPEndPoint(IPAddress.Loopback, 0), new AdminAccess(new() { Auth = auth })) { PathPrefix = prefix };
        await server.StartAsync(Parts(), default);
        using var client = new HttpClient();

        using var answer = await client.GetAsync(new Uri(server.Address, path));

        Assert.Equal(code, (int)answer.StatusCode);
    }

    [Fact]
    public async Task What_is_refused_is_counted_by_reason()
    {
        var access = Access();
        await using var rig = await AdminRig.StartAsync(access, Parts());

        await AskAsync(rig, "GET /metrics HTTP/1.1", "Host: evil.example\r\n");
        await AskAsync(rig, "GET /metrics HTTP/1.1", "Host: localhost\r\nOrigin: null\r\n");

        var text = access.Metrics.Render();
        Assert.Contains("weir_admin_refused_requests_total{reason=\"host\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains("weir_admin_refused_requests_total{reason=\"origin\"} 1\n", text, StringComparison.Ordinal);
    }

    private static AdminAccess Access() => new(new HttpBlockOptions());

    private IAdminRoutes[] Parts() =>
    [
        new HealthRoutes(() => "", () => [], _ =>
        {
            _reloads++;
            return Task.FromResult<IReadOnlyList<string>>([]);
        }),
        new ComponentRoutes(() => []),
        new MetricsRoutes(new Weir.Routing.Foundation.Metrics.MetricRegistry()),
        new Sockets(),
    ];

    /// <summary>Byte for byte: an HTTP client would refuse to write most of these.</summary>
    private static async Task<(int Status, string Text)> AskAsync(AdminRig rig, string request, string headers)
    {
        var port = rig.Address.Port.ToString(System.Globalization.CultureInfo.InvariantCulture);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, rig.Address.Port);
        await using var stream = client.GetStream();
        var upgrades = headers.Contains("Upgrade", StringComparison.Ordinal);
        var end = upgrades ? "\r\n" : "Connection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(
            $"{request}\r\n{headers}{end}".Replace("PORT", port, StringComparison.Ordinal)));
        using var reader = new StreamReader(stream);
        var text = upgrades ? await reader.ReadLineAsync() ?? "" : await reader.ReadToEndAsync();
        return (int.Parse(text.Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture), text);
    }

    private sealed class Sockets : IAdminRoutes
    {
        public void Map(Microsoft.AspNetCore.Routing.IEndpointRouteBuilder routes) => routes.MapGet("/socket",
            async context =>
            {
                using var socket = await context.WebSockets.AcceptWebSocketAsync();
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "", default);
            });
    }
}
