using Weir.Routing.Delivery.Lanes;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>Lines of a tenant beyond <c>max_tenants</c>, in a real spool.</summary>
public sealed class SurplusLetterTests : BacklogRig
{
    [Fact]
    public async Task Each_endpoint_has_a_dead_letter_that_is_resent_to_its_own_tenant_after_a_restart()
    {
        var settings = Settings("a", "b") with { TenantsMax = 1 };
        await Delivery.ApplyAsync(Id, settings);
        await SendAsync("1", "first");
        await SendAsync("2", "surplus");
        Assert.Equal(2, (await SettleAsync()).DeadLetters.Lines);
        Assert.Null(Lane("a", "surplus"));
        await RestartAsync();
        await Delivery.ApplyAsync(Id, settings);
        var letters = await Rig.Spool.ListDeadLettersAsync(0, 10, default);
        Assert.All(letters, stored =>
            Assert.Equal(("surplus", DropReason.TooManyTenants), (stored.Letter.Lane.Tenant, stored.Letter.Reason)));

        await Delivery.ResendDeadLettersAsync([.. letters.Select(stored => stored.Id)], default);

        Assert.Equal(0, (await SettleAsync()).DeadLetters.Lines);
        Assert.Equal(["2", "2"], Received("a", "surplus").Concat(Received("b", "surplus")));
        Assert.Equal(["1", "2"], Received("a"));
        var counted = (await Rig.Spool.CountStreamsAsync(0, default)).Streams;
        Assert.Equal(["first", "surplus"], counted.Select(stream => stream.Tenant).Order());
    }

    [Fact]
    public async Task An_endpoint_that_skips_the_tenant_has_no_dead_letter()
    {
        var skips = new TenantRouting(new HashSet<string> { "first" }, TenantRule.Skip);
        await Delivery.ApplyAsync(Id, Settings("a", "b") with
        {
            TenantsMax = 1, Tenants = new Dictionary<string, TenantRouting> { ["b"] = skips },
        });

        await SendAsync("1", "other");
        await SendAsync("2", "surplus");

        await SettleAsync();
        var stored = Assert.Single(await Rig.Spool.ListDeadLettersAsync(0, 10, default));
        Assert.Equal("a", stored.Letter.Lane.Endpoint);
    }
}
