using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>What hosts learn from two writers that share their decisions.</summary>
public sealed class DirectoryTests
{
    private const string Id = "loki.write.default";

    private readonly ManualTime _time = new();
    private readonly Decisions _decisions;
    private readonly RefusalEvents _refusals;
    private readonly NodeEvents _events = new(new RecordingLog(), new MetricRegistry());
    private readonly Writer _one;
    private readonly Writer _other;

    public DirectoryTests()
    {
        (_decisions, _refusals) = (new Decisions(_time), new RefusalEvents(_events, _time));
        (_one, _other) = (CreateWriter("one"), CreateWriter("other"));
        _one.Directories.Start();
        _other.Directories.Start();
    }

    [Fact]
    [Provokes("fleet.endpoints_differ")]
    public async Task The_endpoint_of_a_stopped_writer_counts_until_the_writer_is_forgotten()
    {
        await _one.ApplyAsync(Settings("a"));
        await _other.ApplyAsync(Settings("a", "b"));

        await _other.Intake.StopAsync();
        await _other.Intake.RemoveAsync(Id, default);

        Assert.Equal(["@a", "@b"], Routes().Select(route => route.Name));
        Assert.Equal("fleet.endpoints_differ", _one.Directories.Disagreement?.Code);
        Assert.Equal("other", _one.Directories.Disagreement?["stopped_id"]);
        _one.Directories.Known.Forget(_other.Directories.Known.Self);
        Assert.Equal("@a", Assert.Single(Routes()).Name);
        Assert.Null(_one.Directories.Disagreement);
        Assert.Equal((Id, "b"), _one.Directories.Reveal("@b"));
    }

    [Fact]
    public async Task A_backlog_is_inherited_only_while_no_known_writer_has_the_old_endpoint()
    {
        await _one.ApplyAsync(Settings("a"));
        await _other.ApplyAsync(Settings("a"));

        await _one.ApplyAsync(Replace("a", "b"));
        Assert.Equal([false, false], Routes().Select(route => route.Inherits("@a", "t")));
        await _other.ApplyAsync(Settings("b"));
        Assert.True(Assert.Single(Routes()).Inherits("@a", "t"));

        await _one.ApplyAsync(Replace("b", "c"));
        await _other.ApplyAsync(Settings("c"));
        Assert.Equal(["@a", "@b"], Assert.Single(Routes()).Predecessors);

        await _one.ApplyAsync(Settings("a", "c"));
        await _one.ApplyAsync(Settings("c"));
        Assert.Equal(["@b"], Assert.Single(Routes()).Predecessors);
    }

    [Fact]
    public async Task A_move_of_one_tenant_leaves_the_others()
    {
        await _one.ApplyAsync(Settings("a"));

        _other.Directories.Known.Move(new BacklogMoved { From = "@foreign", Tenant = "", To = "@a" });

        Assert.True(Routes()[0].Inherits("@foreign", ""));
        Assert.False(Routes()[0].Inherits("@foreign", "t"));
    }

    [Fact]
    public async Task Hosts_skip_and_drop_only_what_all_known_writers_agree_on()
    {
        await _one.ApplyAsync(WithPolicy(TenantRule.Skip, new(100, true), "shop"));
        await _other.ApplyAsync(WithPolicy(TenantRule.Hold, new(0, false), "shop"));
        Assert.Equal((TenantRule.Hold, default), (Routes()[0].GetRule("t"), Routes()[0].Limit));

        await _other.ApplyAsync(WithPolicy(TenantRule.Skip, new(200, true), "payroll"));

        Assert.Equal(new BacklogLimit(200, true), Routes()[0].Limit);
        Assert.Equal(TenantRule.Skip, Routes()[0].GetRule("t"));
        Assert.All(["shop", "payroll"], tenant => Assert.Equal(TenantRule.Send, Routes()[0].GetRule(tenant)));
        Assert.DoesNotContain("payroll", _one.Directories.For([]).ToString());
        Assert.Null(_one.Directories.Disagreement);
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("true", _one.Directories.Disagreement?["policy"]);
    }

    [Theory]
    [InlineData("remotecfg/loki.write.default", null, "@a")]
    [InlineData("remotecfg/loki.write.default", "a", "@a")]
    [InlineData("remotecfg/loki.write.default", "elsewhere", null)]
    [InlineData("remotecfg/loki.write.other", null, null)]
    [InlineData("module.x/loki.write.default", null, "@m")]
    [InlineData("loki.write.default", "elsewhere", "@a")]
    public async Task A_destination_in_a_module_matches_by_label(string destination, string? own, string? expected)
    {
        await _one.ApplyAsync(Settings("a"));
        await _other.Intake.ApplyAsync($"module.x/{Id}", Settings("m"));

        Assert.Equal(expected, Routes(destination, own is null ? [] : [own]).SingleOrDefault()?.Name);
    }

    [Fact]
    public async Task A_host_keeps_its_route_while_writers_differ_and_a_new_endpoint_brings_its_own()
    {
        await _one.ApplyAsync(WithRoutes("a", "b={app=\"1\"}"));
        await _other.ApplyAsync(WithRoutes("a", "b={app=\"1\"}"));
        var known = Learn([]);
        Assert.Null(_one.Directories.Disagreement);

        await _one.ApplyAsync(WithRoutes("a", "b={app=\"2\"}", "c={app=\"3\"}"));

        Assert.Equal(["", "{app=\"1\"}", "{app=\"3\"}"], Learn(known).Select(entry => entry.Route.Match));
        Assert.Equal(["", "{app=\"2\"}", "{app=\"3\"}"], Learn([]).Select(entry => entry.Route.Match));
        Assert.Equal(("fleet.endpoints_differ", "true"),
            (_one.Directories.Disagreement?.Code, _one.Directories.Disagreement?["route"]));

        await _other.ApplyAsync(WithRoutes("a", "b={app=\"2\"}", "c={app=\"3\"}"));

        Assert.Equal(["", "{app=\"2\"}", "{app=\"3\"}"], Learn(known).Select(entry => entry.Route.Match));
        Assert.Null(_one.Directories.Disagreement);
    }

    [Fact]
    public async Task A_host_applies_no_part_of_a_change_that_would_leave_a_stream_without_an_endpoint()
    {
        await _one.ApplyAsync(WithRoutes("a", "b={app=\"1\"}"));
        var known = Learn([]);

        await _one.ApplyAsync(WithRoutes("a={app=\"2\"}", "b"));
        await _other.ApplyAsync(WithRoutes("a={app=\"2\"}", "b=unmatched"));

        Assert.Equal(["", "{app=\"1\"}"], Learn(known).Select(entry => entry.Route.Match));
    }

    [Fact]
    public async Task A_writer_that_tells_no_routes_does_not_remove_those_that_a_host_knows()
    {
        await _one.ApplyAsync(WithRoutes("a", "b={app=\"1\"}"));
        var known = Learn([]);
        var told = known.ConvertAll(entry => new DirectoryEntry(entry) { Route = null });

        Assert.Equal(known, FleetRoutes.Merge(known, told));
        Assert.All(FleetRoutes.CreateRoutes(FleetRoutes.Merge([], told)), route => Assert.False(route.IsRouteKnown));
    }

    [Theory]
    [InlineData("a", false, null)]
    [InlineData("b", true, null)]
    [InlineData("b", false, "route_unchecked")]
    public async Task A_writer_refuses_an_unchecked_offer_for_an_endpoint_with_a_route(
        string endpoint, bool isChecked, string? reason)
    {
        await _one.ApplyAsync(WithRoutes("a", "b={app=\"1\"}"));
        var proposal = new Proposal { Destination = Id, IsRouteChecked = isChecked };

        var refusal = _one.Intake.FindRouteRefusal(proposal, _one.Intake.FindEndpoint(Id, $"@{endpoint}"));

        Assert.Equal(reason, refusal?.Reason);
    }

    /// <param name="endpoints">Each is NAME, NAME=SELECTOR or NAME=unmatched.</param>
    private static DestinationSettings WithRoutes(params string[] endpoints)
    {
        var parts = Array.ConvertAll(endpoints, endpoint => endpoint.Split('=', 2));
        var rules = parts.Select(part => (part[0], part is [_, "unmatched"]
            ? new RouteRule(null, IsUnmatched: true) : new RouteRule(part.ElementAtOrDefault(1), false)));
        return Settings([.. parts.Select(part => part[0])]) with { Routes = RouteSet.Create(rules) };
    }

    private List<DirectoryEntry> Learn(List<DirectoryEntry> known) =>
        FleetRoutes.Merge(known, _one.Directories.For([]).Endpoints);

    private static DestinationSettings Settings(params string[] names) =>
        DeliveryFixture.Settings([.. names.Select(name => DeliveryFixture.Endpoint(new ScriptedPushClient(), name))]);

    private static DestinationSettings Replace(string from, string to) =>
        Settings(to) with { Successors = new Dictionary<string, string> { [from] = to } };

    private static DestinationSettings WithPolicy(TenantRule others, BacklogLimit limit, string tenant) => new()
    {
        Endpoints = [DeliveryFixture.Endpoint(new ScriptedPushClient()) with { Backlog = limit }],
        Tenants = new Dictionary<string, TenantRouting> { ["a"] = new(new HashSet<string> { tenant }, others) },
    };

    private IReadOnlyList<EndpointRoute> Routes(string destination = Id, params string[] declared)
    {
        var route = new WritersRoute(null!, new WriterAddresses(_time, new Random(1)), _refusals);
        route.Declare(destination, Settings(declared));
        route.Adopt(_one.Directories.For(route.DeclaredEndpoints).Endpoints);
        return route.GetRoutes(destination);
    }

    private Writer CreateWriter(string id)
    {
        Func<string, string, string> hide = (_, name) => $"@{name}";
        var context = new IntakeContext(_events, _time, new Random(1), _refusals);
        var intake = new Intake(context, new TenantGates(_time), null!, null!, hide, slotCount: 1);
        var known = new KnownWriters(new KnownWriter { Id = id, Name = id, Address = id }, _decisions);
        return new Writer(intake, new Directories(intake, known, hide));
    }

    private sealed record Writer(Intake Intake, Directories Directories)
    {
        public ValueTask ApplyAsync(DestinationSettings settings) => Intake.ApplyAsync(Id, settings);
    }
}
