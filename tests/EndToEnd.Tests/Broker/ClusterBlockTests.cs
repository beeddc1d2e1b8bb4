using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Broker;

/// <summary>The block <c>cluster</c> of a configuration, as the broker sees it.</summary>
[Collection(BrokerCollection.Name)]
[Needs(Need.RabbitMq)]
public sealed class ClusterBlockTests(BrokerFixture fixture) : SinkTrial
{
    [Fact]
    public async Task Nodes_log_in_as_their_user_and_make_queues_of_the_cluster_s_name_and_sizes()
    {
        await fixture.Server.ControlAsync("add_user", "shop", "of-the-shop");
        await fixture.Server.ControlAsync("set_permissions", "shop", ".*", ".*", ".*");
        var secret = Configure("of-the-shop", "password");
        // So much for a throttled endpoint that the writer parks it.
        var log = Configure(string.Concat(Enumerable.Repeat($"{new string('x', 999)}\n", 40_000)), "app.log");
        Sink.Mood = () => SinkMood.Throttle;

        await using var agent = StartNode("agent", "password = \"of-the-shop\"", $$"""
            loki.source.file "app" {
              targets    = [{ __path__ = "{{log}}" }]
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" { }
            """);
        await using var writer = StartNode("writer", $"password_file = \"{secret}\"", $$"""
            loki.write "default" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """);

        await Eventually.SeeAsync(
            "queues of the three sizes", () => fixture.Server.ControlAsync("list_queues", "name", "arguments"),
            queues => new[] { 21, 22, 23 }.All(mebibytes => queues.Split('\n').Any(queue =>
                queue.StartsWith("shop.", StringComparison.Ordinal)
                && queue.Contains($"\"x-max-length-bytes\",{mebibytes << 20}", StringComparison.Ordinal))));
    }

    private WeirProcess StartNode(string role, string password, string components) => WeirProcess.Start(
        Configure($$"""
            cluster {
              broker                 = "{{fixture.Server.Url}}"
              roles                  = ["{{role}}"]
              name                   = "shop"
              shards                 = 1
              shard_max_bytes        = "21MiB"
              parked_max_bytes       = "22MiB"
              dead_letters_max_bytes = "23MiB"
              username               = "shop"
              {{password}}
            }
            {{components}}
            """, $"{role}.alloy"),
        Path.Combine(Folder, role));
}
