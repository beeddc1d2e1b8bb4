using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Server;

/// <summary>Access to a listener on loopback without a token. The tests choose what the kernel says.</summary>
public sealed class LocalCallersTests : CommandTrial
{
    private const uint Root = 0, OtherUser = 54321;
    private const string Logs = "/api/v1/logs", Line = "passwd payroll";

    private readonly RecordingLog _log = new();
    private uint? _owner;
    private int _lookups;

    private string Token => File.ReadAllText(Path.Combine(Folder.FullName, StoredToken.FileName)).Trim();

    [Theory]
    [InlineData(Root, HttpStatusCode.OK)]
    [InlineData(OtherUser, HttpStatusCode.Unauthorized)]
    [InlineData(null, HttpStatusCode.Unauthorized)]
    public async Task The_owner_is_looked_up_once_for_a_connection(uint? owner, HttpStatusCode status)
    {
        _owner = owner;
        await using var node = await StartAsync(CreateAccess());

        Assert.Equal(status, (await node.GetAsync(Logs)).Status);
        Assert.Equal(status, (await node.GetAsync(Logs)).Status);
        Assert.Equal(1, _lookups);
    }

    [Theory]
    [InlineData("X-Forwarded-For")]
    [InlineData("x-forwarded-proto")]
    [InlineData("X-Real-IP")]
    [InlineData("Forwarded")]
    [InlineData("Via")]
    [InlineData(null)]
    public async Task A_proxy_of_root_needs_the_token_also_on_a_connection_that_was_admitted(string? header)
    {
        _owner = Root;
        await using var node = await StartAsync(CreateAccess());
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync(Logs)).Status);

        Assert.Equal(HttpStatusCode.Unauthorized, await ForwardAsync());
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        Assert.Equal(HttpStatusCode.OK, await ForwardAsync());

        async Task<HttpStatusCode> ForwardAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Logs);
            if (header is null) request.Version = HttpVersion.Version10;
            else request.Headers.Add(header, "1.1 proxy");
            using var answer = await node.Client.SendAsync(request);
            return answer.StatusCode;
        }
    }

    [Theory]
    [InlineData("Origin", "https://other.example")]
    [InlineData("Host", "other.example")]
    public async Task A_proxy_that_adds_the_generated_token_admits_no_foreign_web_page(string header, string value)
    {
        await using var node = await StartAsync(CreateAccess());
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        node.Client.DefaultRequestHeaders.Add(header, value);

        Assert.Equal(HttpStatusCode.Forbidden, (await node.GetAsync(Logs)).Status);
    }

    [Theory]
    [InlineData("weir-operator-invented")]
    [InlineData("0123456789abcdef")]
    public async Task An_invalid_token_does_not_help_a_stranger(string token)
    {
        await using var node = await StartAsync(CreateAccess());
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", token);

        Assert.Equal(HttpStatusCode.Unauthorized, (await node.GetAsync(Logs)).Status);
    }

    [Fact]
    public async Task The_refusal_names_sudo_and_the_command_that_prints_the_token()
    {
        var access = CreateAccess();
        await using var node = await StartAsync(access);

        Assert.Equal(1, await InvokeAsync(WeirCommand.Create(), "lanes", "--addr", node.Address.Authority));

        Assert.Contains("with sudo", Errors.ToString(), StringComparison.Ordinal);
        Assert.Contains(access.StoredToken!.Command, Errors.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain(Token, Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Where_the_kernel_names_no_owner_the_nodes_user_and_its_own_requests_have_a_token()
    {
        var access = CreateAccess();
        await using var node = await StartAsync(access);
        using var file = LocalTokenFile.Create(node.Address, access, _log);

        var code = await InvokeAsync(WeirCommand.Create(), "status", "--json", "--addr", node.Address.Authority);
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", access.OwnStoreToken);

        Assert.Equal(0, code);
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync(Logs)).Status);
        Assert.Null(LocalTokenFile.Create(new Uri($"http://127.0.0.2:{node.Address.Port}"), access, _log));
    }

    [Fact]
    public async Task A_password_replaces_the_rule_until_it_is_removed()
    {
        var access = CreateAccess();
        await using var node = await StartAsync(access);
        var basic = new HttpBasicOptions { Username = "ana", Password = new("a password") };

        access.Apply(new() { Auth = new() { Basic = basic, Filter = new() { Paths = ["/metrics"] } } });
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync(Logs)).Status);

        access.Apply(new HttpBlockOptions());
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.GetAsync(Logs)).Status);
    }

    [Fact]
    public async Task A_stranger_learns_that_a_reload_failed_but_not_why()
    {
        await using var node = await StartAsync(CreateAccess());

        var (status, text) = await node.GetAsync("/-/reload");

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.DoesNotContain(Line, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stranger_cannot_use_up_the_requests_of_operators()
    {
        await using var node = await StartAsync(CreateAccess());

        for (var i = 0; i < 250; i++) await node.GetAsync("/api/v1/overview");

        Assert.Equal(HttpStatusCode.TooManyRequests, (await node.GetAsync("/api/v1/overview")).Status);
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync(Logs)).Status);
    }

    [Fact]
    public void The_overview_of_a_stranger_has_the_verdict_and_no_text_of_a_problem()
    {
        var problem = new Problem(ProblemLevel.Error, "web-1", Line, "lanes/7", Line, Line, null)
        {
            Code = "lane.rejected", Title = Line, Commands = [Line], RemedySteps = [Line],
        };
        var full = new ClusterOverview(
            "web-1", DateTimeOffset.UnixEpoch, ProblemLevel.Error, Line, [problem], new(0, 0, 0, 0), new(0, 0, 0))
        {
            Notes = [problem], IsSettling = true,
        };

        var reduced = StrangerOverview.Create(full);

        Assert.Equal((ProblemLevel.Error, true), (reduced.Level, reduced.IsSettling));
        Assert.Equal("lane.rejected", Assert.Single(reduced.Problems).Code);
        var json = System.Text.Json.JsonSerializer.Serialize(
            reduced, JsonText.TypeOf<ClusterOverview>(JsonText.PageAnswers));
        Assert.DoesNotContain(Line, json, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_groups_of_a_host_count()
    {
        var marked = new Installation(InstallationKind.Container);

        Assert.Empty(LocalCallers.ChooseGroups(marked, container: "3f2a1b9c0d4e"));
        Assert.Empty(LocalCallers.ChooseGroups(marked with { IsPodman = true }, container: ""));
        Assert.Empty(LocalCallers.ChooseGroups(new(InstallationKind.Pod), container: ""));
        Assert.Contains("adm", LocalCallers.ChooseGroups(marked, container: ""));
        Assert.Contains("adm", LocalCallers.ChooseGroups(Installation.Package, container: ""));
    }

    [Fact]
    public void Groups_are_those_of_the_user_database()
    {
        Assert.True(UserGroups.IsInAny(Root, ["no-such-group", "root"]));
        Assert.False(UserGroups.IsInAny(Root, ["no-such-group", "daemon"]));
        Assert.False(UserGroups.IsInAny(OtherUser, ["root"]));
    }

    private AdminAccess CreateAccess() =>
        new(new HttpBlockOptions(), AdminToken.None(), isPublic: false, new ManualTime())
        {
            StoredToken = StoredToken.Open(Folder.FullName, "", _log),
            LocalCallers = new LocalCallers(_ =>
            {
                _lookups++;
                return _owner;
            }, ["adm"]),
        };

    private static Task<AdminRig> StartAsync(AdminAccess access) => AdminRig.StartAsync(access, new AnyApiRoute(),
        new HealthRoutes(() => "", () => [], _ => Task.FromResult<IReadOnlyList<string>>([Line])));

    private sealed class AnyApiRoute : IAdminRoutes
    {
        public void Map(IEndpointRouteBuilder routes) =>
            routes.MapGet("/api/v1/{name}", context => AdminServer.TextAsync(context, 200, Line));
    }
}
