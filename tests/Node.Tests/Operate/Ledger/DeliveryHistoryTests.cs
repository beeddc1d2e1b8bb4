using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

public sealed class DeliveryHistoryTests
{
    private const string Destination = "loki.write.default";

    private static readonly StreamCounts Node = new([], 0) { TopologySinceMs = At(100).ToUnixTimeMilliseconds() };
    private static readonly EndpointSettings Eu = CreateEndpoint("eu");
    private static readonly EndpointSettings Us = CreateEndpoint("us");

    private readonly DeliveryHistory _history = new();
    private string _saved = "";

    public DeliveryHistoryTests()
    {
        _history.Changed = text => _saved = text;
        _history.SetTopology("standalone", hasEarlierLines: false, At(100));
    }

    [Fact]
    public void An_endpoint_is_in_doubt_until_its_route_changed_unless_it_got_everything_before()
    {
        _history.Record(Destination, new() { Endpoints = [Eu, Us] }, At(100));
        _history.Record(Destination, WithRoute("{region=\"eu west\"}"), At(103));
        Assert.Null(FindDoubt(_history, Eu, "", 100));
        _history.Record(Destination, WithRoute("{region=\"eu\"}"), At(105));
        var restarted = DeliveryHistory.Parse(_saved);
        restarted.Record(Destination, WithRoute("{region=\"eu\"}"), At(110));

        Assert.All([Eu, Us], endpoint => Assert.Contains("only since", FindDoubt(restarted, endpoint, "", 105)));
        Assert.All([Eu, Us], endpoint => Assert.Null(FindDoubt(restarted, endpoint, "", 106)));

        static DestinationSettings WithRoute(string match) => new()
        {
            Endpoints = [Eu, Us], Routes = RouteSet.Create([(Eu.Name, new(match, false)), (Us.Name, new(null, true))]),
        };
    }

    [Fact]
    public void An_added_endpoint_is_in_doubt_until_the_hour_of_the_change_also_after_a_restart()
    {
        _history.Record(Destination, new() { Endpoints = [Eu] }, At(100));
        _history.Record(Destination, new() { Endpoints = [Eu, Us] }, At(105));
        var restarted = DeliveryHistory.Parse(_saved);
        restarted.Record(Destination, new() { Endpoints = [Eu, Us] }, At(110));

        Assert.Null(FindDoubt(restarted, Eu, "", 100));
        Assert.NotNull(FindDoubt(restarted, Us, "", 105));
        Assert.Null(FindDoubt(restarted, Us, "", 106));
    }

    [Fact]
    public void A_move_to_another_server_is_remembered_across_a_first_tenant()
    {
        var withTenant = Us with { Name = "us#shop", TenantId = "shop" };
        _history.Record(Destination, new() { Endpoints = [Eu with { Host = "old:1" }] }, At(100));
        _history.Record(Destination, new() { Endpoints = [Us] }, At(105));
        _history.Record(Destination, new() { Endpoints = [withTenant] }, At(106));

        var coverage = DeliveryHistory.Parse(_saved).GetPeriods().GetCoverage(Destination, withTenant, "");

        Assert.Equal(("old:1", At(105).ToUnixTimeMilliseconds()), (coverage.MovedFrom, coverage.ChangedAtMs));
    }

    [Fact]
    public void Only_the_tenant_that_moved_to_another_endpoint_is_in_doubt()
    {
        _history.Record(Destination, Route(eu: ["web shop"], us: ["ads"]), At(100));
        _history.Record(Destination, Route(eu: [], us: ["ads", "web shop"]), At(105));
        var restarted = DeliveryHistory.Parse(_saved);

        Assert.NotNull(FindDoubt(restarted, Us, "web shop", 102));
        Assert.Null(FindDoubt(restarted, Us, "web shop", 106));
        Assert.Null(FindDoubt(restarted, Us, "ads", 102));
    }

    [Fact]
    public void A_new_writer_does_not_know_where_an_older_host_delivered()
    {
        _history.Record(Destination, new() { Endpoints = [Eu] }, At(100));
        var coverage = _history.GetPeriods().GetCoverage(Destination, Eu, "");
        var older = Node with { TopologySinceMs = At(90).ToUnixTimeMilliseconds() };

        Assert.NotNull(coverage.FindDoubt(older, 95));
        Assert.Null(coverage.FindDoubt(older, 101));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(600, true)]
    public void An_agent_may_start_just_before_the_first_writer_of_a_broker(int secondsEarlier, bool isInDoubt)
    {
        var history = new DeliveryHistory();
        history.SetTopology(DeliveryHistory.Broker, hasEarlierLines: false, At(100));
        history.Record(Destination, new() { Endpoints = [Eu] }, At(100));
        var agent = Node with { TopologySinceMs = At(100).AddSeconds(-secondsEarlier).ToUnixTimeMilliseconds() };

        var doubt = history.GetPeriods().GetCoverage(Destination, Eu, "").FindDoubt(agent, 100);

        Assert.Equal(isInDoubt, doubt is not null);
    }

    [Theory]
    [InlineData("")]
    [InlineData("2 1 standalone 1 0\n")]
    [InlineData("1 1 standalone 1 0\n1 x a b c d\n")]
    public void A_damaged_history_is_empty(string text) => Assert.Equal("", DeliveryHistory.Parse(text).Topology);

    private static string? FindDoubt(DeliveryHistory history, EndpointSettings endpoint, string tenant, int hour) =>
        history.GetPeriods().GetCoverage(Destination, endpoint, tenant).FindDoubt(Node, hour);

    private static DateTimeOffset At(int hour) => DateTimeOffset.UnixEpoch.AddHours(hour + 0.5);

    private static DestinationSettings Route(HashSet<string> eu, HashSet<string> us) => new()
    {
        Endpoints = [Eu, Us],
        Tenants = new Dictionary<string, TenantRouting>
        {
            ["eu"] = new(eu, TenantRule.Skip), ["us"] = new(us, TenantRule.Skip),
        },
    };

    private static EndpointSettings CreateEndpoint(string name) => new()
    {
        Name = name, Host = $"{name}:3100",
        Client = new ScriptedPushClient((_, _) => ValueTask.FromResult(ScriptedPushClient.Accepted)),
    };
}
