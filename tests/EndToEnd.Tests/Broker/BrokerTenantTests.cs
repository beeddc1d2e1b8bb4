using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Broker;

/// <summary>Tenant entries in a fleet over RabbitMQ.</summary>
[Collection(BrokerCollection.Name)]
[Needs(Need.RabbitMq)]
public sealed class BrokerTenantTests(BrokerFixture fixture) : SinkTrial
{
    [Fact]
    public async Task A_tenant_is_held_until_it_has_an_entry_and_then_sent_with_its_credentials()
    {
        var tenants = Configure("- {id: other, bearer_token: of-other}", "tenants.yaml");
        await using var node = StartNode($"tenants_file = \"{tenants}\"");
        await node.SaidAsync("lane.tenant_held");
        Assert.Equal(0, Sink.Count);

        await File.WriteAllTextAsync(tenants, "- {id: shop, bearer_token: of-shop}");
        await Sink.WaitAsync(arrivals => arrivals.Any(), Eventually.Patience, () => node.Log);

        Assert.Equal(("shop", "Bearer of-shop"), (Assert.Single(Sink.Arrivals).Tenant, Sink.Authorization));
    }

    [Theory]
    [InlineData("other_tenants = \"skip\"")]
    [InlineData("match = `{a=\"b\"}`\n}\nendpoint {\nurl = \"http://127.0.0.1:1/push\"")]
    public async Task Skipping_and_routes_are_rejected_at_load(string setting)
    {
        await using var node = StartNode(setting);

        await node.ExitedAsync();

        Assert.Contains("is not supported over RabbitMQ", node.Log);
    }

    private WeirProcess StartNode(string setting)
    {
        var path = Configure($$"""
            cluster {
              broker = "{{fixture.Server.Url}}"
              name   = "tenants"
              roles  = ["agent", "writer"]
              shards = 1
            }
            loki.source.file "app" {
              targets    = [{__path__ = "{{Configure("line\n", "app.log")}}", team = "shop"}]
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              tenant_label = "team"
              endpoint {
                url = "{{Sink.PushUrl}}"
                {{setting}}
              }
            }
            """, "node.alloy");
        return WeirProcess.Start(path, $"{path}.data");
    }
}
