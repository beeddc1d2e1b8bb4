using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>What a node says of the others when it hears nobody, and of those that have another number of
/// shards.</summary>
public sealed class OutageViewTests
{
    private readonly MembershipRig _rig = new();

    [Fact]
    public void Who_hears_nobody_shows_the_others_as_it_saw_them_last() => _rig.Run(async () =>
    {
        var (a, b) = (Start("a"), Start("b"));
        await _rig.WaitAsync(20);
        Away(a, b);
        await _rig.WaitAsync(60);

        Assert.Equal("a:Alive b:Unknown", a.Seen);
        var view = ViewOf(a);
        Assert.Equal((8, false), (view.Members[1].Shards, view.Members[1].IsHealthy));
        Assert.DoesNotContain(view.Shards, shard => shard.Owner.Length == 0);
        var trouble = Assert.Single(view.Broker!.Troubles);
        Assert.Equal(("a", "no connection: refused"), (trouble.Node, trouble.Reason));
        Assert.DoesNotContain(_rig.Log.Lines, line => line.Contains("considered down", StringComparison.Ordinal));

        Back(a, b);
        await _rig.WaitAsync(5);
        Assert.Equal("a:Alive b:Alive", a.Seen);
        Assert.Empty(ViewOf(a).Broker!.Troubles);
    });

    [Fact]
    public void One_that_stays_silent_after_the_broker_is_back_is_gone_and_owns_nothing() => _rig.Run(async () =>
    {
        var (a, b) = (Start("a"), Start("b"));
        await _rig.WaitAsync(20);
        Away(a, b);
        await b.CrashAsync();
        await _rig.WaitAsync(60);
        Back(a);
        await _rig.WaitAsync(30);

        Assert.Equal("a:Alive b:Gone", a.Seen);
        var gone = ViewOf(a).Members[1];
        Assert.Equal((0, 0, false), (gone.Shards, gone.Lanes, gone.IsHealthy));
        Assert.Contains(_rig.Log.Lines, line => line.Contains("considered down", StringComparison.Ordinal));
    });

    [Fact]
    public void A_writer_with_another_number_of_shards_gets_none() => _rig.Run(async () =>
    {
        var (a, b, odd) = (Start("a"), Start("b"), Start("odd", shards: 8, refusal: "16 shards"));
        await _rig.WaitAsync(20);

        Assert.Equal(("a b", "a b"), (a.Writers, b.Writers));
        Assert.Equal(16, ViewOf(odd).Shards.Count);
        Assert.Equal("16 shards", ViewOf(a).Members.Single(member => member.Id == "odd").Broker!.Refusal);
    });

    /// <summary>A writer that owns its half of 16 shards.</summary>
    private RigNode Start(string id, int shards = 16, string refusal = "")
    {
        var node = _rig.Start(id, "writer");
        node.Describe = () => Describe(id, shards, new BrokerState { IsConnected = true, Refusal = refusal });
        return node;
    }

    private static NodeState Describe(string id, int shards, BrokerState broker)
    {
        var state = new NodeState { ShardCount = shards, Broker = broker };
        if (broker.Refusal.Length > 0) return state;
        for (var i = 0; i < 8; i++)
            state.Shards.Add(new ShardState { Destination = "d", Shard = i + (id == "a" ? 0 : 8), OwnedSinceMs = 1 });
        return state;
    }

    private void Away(params RigNode[] nodes)
    {
        var since = _rig.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var node in nodes)
        {
            node.Wire.IsCut = true;
            node.Describe = () => Describe(
                node.Part.Self.Id, 16, new BrokerState { TroubledSinceMs = since, LastError = "refused" });
        }
    }

    private static void Back(params RigNode[] nodes)
    {
        foreach (var node in nodes)
        {
            node.Wire.IsCut = false;
            node.Describe = () => Describe(node.Part.Self.Id, 16, new BrokerState { IsConnected = true });
        }
    }

    private static ClusterView ViewOf(RigNode node) => new(node.Part.Members.All, node.Pauses);
}
