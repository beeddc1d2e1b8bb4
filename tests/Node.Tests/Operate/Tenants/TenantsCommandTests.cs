using Weir.Node.Operate.Tenants;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Tenants;

public sealed class TenantsCommandTests : OperatorTrial
{
    [Fact]
    [Trait("Kind", "Wording")]
    public async Task It_lists_configured_and_held_tenants_with_their_limits_and_without_secrets()
    {
        await using var rig = await ClusterRig.StartAsync(
            ties: new() { ListDecidedLimits = () => new() { ["quiet"] = new TenantLimits(5, 5, 0) } });
        await using var component = new WriteComponent(
            new RecordingHost(ClusterRig.Destination, TimeProvider.System), rig.Delivery, _ => Always(401),
            (_, _) => throw new NotSupportedException("the url has no lookups"));
        await component.ApplyAsync(ComponentText.Read<WriteOptions>("""
            loki.write "default" {
              endpoint {
                name = "eu"
                url  = "http://127.0.0.1:1/push"
                tenant {
                  id           = "shop"
                  bearer_token = "hunter2"
                  tenant_limits { rate = "900B" }
                }
                tenant { id = "quiet" }
              }
            }
            """), default);
        await rig.SendAsync("shop", "line");
        await rig.SendAsync("stray", "line");
        await rig.UntilAsync(TenantRoutes.Path, all => $"{all}".Contains("status 401") && $"{all}".Contains("add it"));

        Assert.Equal(0, await InvokeAsync([TenantsCommand.Create()], ["tenants", "--addr", Address(rig)]));

        var table = Output.ToString();
        Assert.Matches("(?m)^quiet .* eu +idle +0B/s +0B +5B/s +endpoint", table);
        Assert.Matches(@"(?m)^shop .* misconfigured .* \d\dB +900B/s +tenant block: bearer_token +status 401", table);
        Assert.Matches("(?m)^stray .* held .* none +none +[^ -]", table);
        Assert.DoesNotContain("hunter2", table);
    }

    [Fact]
    public async Task It_lists_more_tenants_than_the_state_of_a_node_has()
    {
        const int Tenants = MembershipLimits.LanesMax + 20;
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("one", Always(204)));

        for (var i = 0; i < Tenants; i++) await rig.SendAsync($"t{i}", "line");

        var all = await rig.UntilAsync(TenantRoutes.Path, it => it.GetProperty("tenants").GetArrayLength() == Tenants);
        Assert.Equal(0, all.GetProperty("lanes_omitted").GetInt32());
    }
}
