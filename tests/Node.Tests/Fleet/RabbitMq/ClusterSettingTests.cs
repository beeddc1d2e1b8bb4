using Weir.Node.Fleet.RabbitMq;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class ClusterSettingTests
{
    private static readonly ClusterBlockOptions Block = new() { Broker = new Secret("amqp://one"), Shards = 4 };

    [Fact]
    public async Task A_block_that_is_as_it_was_at_the_start_is_healthy()
    {
        await SaysAsync(Block, Block with { Broker = new Secret("amqp://one") });
        await SaysAsync(atStart: null, Block);
    }

    [Fact]
    [Provokes("config.needs_restart")]
    public async Task A_block_that_was_changed_since_the_start_says_so()
    {
        await SaysAsync(Block, Block with { Shards = 8 }, "config.needs_restart");
        await SaysAsync(new ClusterBlockOptions(), Block, "config.needs_restart");
    }

    private static async Task SaysAsync(
        ClusterBlockOptions? atStart, ClusterBlockOptions now, params string[] codes)
    {
        var host = new RecordingHost("cluster");
        await using var setting = new ClusterSetting(host, atStart);

        await setting.ApplyAsync((object)now, default);

        Assert.Equal(codes, host.Codes);
    }
}
