using System.Text;
using Google.Protobuf;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Services;

[Trait("Kind", "Slow")]
public sealed class FleetServicesTests : OperatorTrial
{
    [Fact]
    public async Task A_backlog_is_counted_by_tenant_without_a_store_and_errors_stay_unknown()
    {
        await using var rig = await StartAsync();
        await rig.ApplyAsync(("loki", Always(503)), ("other", Always(503)));
        await rig.SendAsync("shop", "ERROR one", "two");
        await rig.SendAsync("blog", "three");

        await rig.UntilAsync(FilterHints.ServicesPath, list => $"{list}".Contains("\"backlog_lines\": 3,"));
        Assert.Equal(0, await RunAsync(rig, "services", "--tenant", "shop", "--json"));

        var row = Assert.Single(JsonText.Read<ServiceList>(Encoding.UTF8.GetBytes($"{Output}")).Services);
        Assert.Equal(("test", 2, null), (row.Name, row.BacklogLines, row.Errors));
        Assert.Equal(1, await RunAsync(rig, "services", "test", "--tenant", "nobody"));
        Assert.Equal(1, await RunAsync(rig, "services", "shop/test"));
        Assert.Matches(@"`weir services --tenant shop test --addr \S+`", $"{Errors}");
        Assert.Equal(0, await RunAsync(rig, "services", "--tenant", "shop", "test"));
        Assert.Contains("`weir logs service=test --tenant shop --addr", $"{Output}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("test timeout", "`weir logs service=test timeout --addr")]
    [InlineData("level:error", "`weir logs level=error --addr")]
    [InlineData("container:test", "`weir logs service=test --addr")]
    [InlineData("tes", null)]
    [InlineData("service:tes", null)]
    [InlineData("level:loud", null)]
    [InlineData("host:nowhere", null)]
    [InlineData("test --tenant other", null)]
    public async Task A_search_for_the_name_of_a_service_suggests_its_filter(string terms, string? hint)
    {
        await using var rig = await StartAsync();
        await rig.ApplyAsync(("loki", Always(204)));
        await rig.SendAsync("", "one");
        await rig.UntilAsync(FilterHints.ServicesPath, list => list.GetProperty("services").GetArrayLength() > 0);

        Assert.Equal(1, await RunAsync(rig, ["logs", .. terms.Split(' ')]));

        Assert.Equal(hint is not null, $"{Errors}".Contains(hint ?? "`weir logs", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_thousand_hosts_are_listed_within_three_seconds_and_a_silent_one_is_named()
    {
        var time = new ManualTime();
        var hosts = new SimulatedHosts();
        await using var rig = await ClusterRig.StartAsync(ties: new ClusterLinks(hosts), time: time);
        new ServiceReporter(rig.Spool, rig.Delivery, store: null, time).AddTo(rig.Part.Service);
        var cluster = rig.Part.Participation;
        hosts.Reply = cluster.Requests.Complete;
        for (var i = 0; i < SimulatedHosts.Count; i++)
        {
            var state = new NodeState { Name = $"web-{i}" };
            cluster.Members.Take(new NodeMessage { From = $"h{i}", State = state }, bytes: 100);
        }

        var listing = new FleetServices(cluster, new ListServices(), time).ListAsync([], default);
        await hosts.AllAsked.Task.WaitAsync(Signals.Patience);
        time.Advance(TimeSpan.FromSeconds(2.5));
        var list = await listing.WaitAsync(Signals.Patience);

        Assert.Equal(SimulatedHosts.Count - 1, list.Services.Single(row => row.Name == "s0").HostCount);
        Assert.Contains("web-7 ", Assert.Single(list.Missing), StringComparison.Ordinal);
    }

    [Fact]
    public void Trouble_comes_first_and_errors_in_two_stores_count_once()
    {
        var api = new ServicePart { Name = "api", IsRead = true, Errors = { 3 } };
        api.Containers.Add([new() { State = "running" }, new() { State = "exited", IsOneOff = true }]);
        var stored = new ServicePart { Name = "api", IsCentral = true, Errors = { 3 } };
        var ofSilentHost = new ServiceFinding("down", "db-1", "a-database-with-a-very-long-name", "", "", "", "");

        var rows = ServiceRows.Merge(
            [new("web", new() { Services = { api } }), new("writer", new() { Services = { stored } })],
            [ofSilentHost], showsDetails: false);
        new ServicePrinter(new Screen(Output, 80, HasColour: false)).PrintList(new(rows, 0, [], []));

        Assert.Equal(["down", ""], rows.Select(row => row.Trouble));
        Assert.Equal(("running", 1, 1, 3), (rows[1].State, rows[1].ContainerCount, rows[1].HostCount, rows[1].Errors));
        Assert.DoesNotMatch("…|.{81}", $"{Output}");
    }

    private static async Task<ClusterRig> StartAsync()
    {
        var rig = await ClusterRig.StartAsync();
        new ServiceReporter(rig.Spool, rig.Delivery, store: null, TimeProvider.System).AddTo(rig.Part.Service);
        rig.Part.Participation.Presence.RefreshNow();
        return rig;
    }

    /// <summary>Each has 20 services and answers at once, except for h7.</summary>
    private sealed class SimulatedHosts : INodeMessages
    {
        public const int Count = 1000;

        private readonly ByteString _report = new ServiceReport
        {
            Services =
            {
                Enumerable.Range(0, 20).Select(i => new ServicePart
                {
                    Name = $"s{i}", IsRead = true, Lines = { new long[ServiceLimits.TrendBuckets] },
                    Containers = { new InstancePart { Name = $"shop-s{i}-1", State = "running" } },
                }),
            },
        }.ToByteString();

        private int _asked;

        public Action<string, Answer>? Reply { get; set; }

        public TaskCompletionSource AllAsked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask<bool> SendAsync(string? node, ReadOnlyMemory<byte> message, CancellationToken cancel)
        {
            if (NodeMessage.Parser.ParseFrom(message.Span).Request is not { } request) return new(true);
            var answer = new Answer { Id = request.Id, Json = _report };
            if (node != "h7") Reply!(node!, answer);
            if (Interlocked.Increment(ref _asked) == Count) AllAsked.SetResult();
            return new(true);
        }

        public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancel)
        {
            await Task.Delay(Timeout.Infinite, cancel);
            return default;
        }
    }
}
