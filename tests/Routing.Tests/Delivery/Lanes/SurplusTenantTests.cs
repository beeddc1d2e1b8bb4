using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Memory;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>Tenants beyond <c>max_tenants</c>, which is 1 here.</summary>
public sealed class SurplusTenantTests
{
    private readonly DeliveryFixture _fixture = new();
    private readonly ScriptedPushClient _client = new();

    private DestinationSettings Settings =>
        DeliveryFixture.Settings(DeliveryFixture.Endpoint(_client) with { TenantId = "ops" }) with { TenantsMax = 1 };

    private IEnumerable<string> PushedTenants => _client.Pushes.Select(push => push.Tenant).Order();

    [Fact]
    public void Samples_become_dead_letters_of_their_own_tenant_and_can_be_resent()
    {
        const string Id = "prometheus.remote_write.default";
        var endpoint = new SampleEndpoint();
        _fixture.Run(Settings with { Endpoints = [DeliveryFixture.Endpoint(endpoint)] }, async () =>
        {
            using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
            var batch = new SampleBatch();
            foreach (var tenant in new[] { "a", "b" })
            {
                var series = _fixture.Labels.Of([new Label(SeriesLabels.Name, tenant), new("__tenant_id__", tenant)]);
                batch.Add(series, _fixture.Time.GetUtcNow().ToUnixTimeMilliseconds(), 1);
            }

            await inlet.SendAsync(batch, default);
            await _fixture.DeliveredAsync();
            Assert.StartsWith("a", Assert.Single(endpoint.Stored), StringComparison.Ordinal);
            var stored = Assert.Single(_fixture.Spool.DeadLetters);
            Assert.Equal("b", stored.Letter.Lane.Tenant);

            await _fixture.Delivery.ResendDeadLettersAsync([stored.Id], default);
            await _fixture.DeliveredAsync();
            Assert.Equal(["a", "b"], _fixture.Delivery.Lanes.Select(lane => lane.Lane.Tenant).Order());
        }, Id);

        Assert.Equal(2, endpoint.Stored.Count);
    }

    [Fact]
    public void A_higher_limit_admits_the_tenant_at_once() => _fixture.Run(Settings, async () =>
    {
        await SendAsync(["a", "b"]);

        await _fixture.Delivery.ApplyAsync(DeliveryFixture.Id, Settings with { TenantsMax = 2 });
        await SendAsync(["b"]);
        await Task.Delay(TimeSpan.FromSeconds(10), _fixture.Time);

        Assert.Equal(["a", "b", "b"], PushedTenants);
        Assert.Empty(_fixture.Spool.DeadLetters);
    });

    [Fact]
    public void A_busy_surplus_tenant_gets_the_place_of_an_idle_one() => _fixture.Run(Settings, async () =>
    {
        await SendAsync(["a"]);

        for (var minute = 0; minute < NodeDelivery.IdleMax.TotalMinutes + 3; minute++)
        {
            Assert.True(minute > 9 || _client.Pushes.Count == 1);
            await SendAsync(["b"]);
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
        }

        Assert.Equal(["a", "b"], PushedTenants.Distinct());
    });

    [Fact]
    [Provokes("rejected.too_many_tenants")]
    public void Runaway_tenants_share_one_dead_letter_until_the_surplus_ones_are_idle() =>
        _fixture.Run(Settings, async () =>
        {
            await SendAsync(DeliveryFixture.Numbered(1 + DestinationTenants.SurplusMin + 50));

            var letters = _fixture.Spool.DeadLetters.Select(stored => stored.Letter).ToList();
            Assert.Equal(DestinationTenants.SurplusMin + 1, letters.Count);
            var shared = Assert.Single(letters, letter => letter.Lane.Tenant == TenantChoice.Overflow);
            Assert.All(ScriptedPushClient.Decode(shared.Body.Span, ""),
                entry => Assert.Equal($$"""{"tenant_id":"{{entry.Line}}"}""", entry.Metadata));
            Assert.Contains(_fixture.Delivery.Lanes, lane => lane.Fault?.Code == "rejected.too_many_tenants");
            Assert.Equal(["0"], PushedTenants);

            await Task.Delay(NodeDelivery.IdleMax + TimeSpan.FromMinutes(2), _fixture.Time);
            await SendAsync(["a", "b"]);
            Assert.Equal("b", _fixture.Spool.DeadLetters[^1].Letter.Lane.Tenant);
        });

    [Fact]
    [Provokes("component.memory_limit")]
    public void Tenants_are_limited_by_the_heap_and_the_fault_names_the_memory_for_all()
    {
        var room = new HeapRoom(heapBytes: 16 << 20);
        var settings = Settings with { TenantsMax = 1000 };
        var flooded = new DestinationTenants(room);

        var admitted = DeliveryFixture.Numbered(1000).Count(tenant => flooded.TryUse(tenant, settings));

        Assert.Equal(room.BytesMax / MemoryCosts.Tenant, admitted);
        Assert.True(new DestinationTenants(room).TryUse("of another destination", settings));
        var fault = flooded.ReachedLimit!.Value.CreateFault("tenants", "they wait");
        Assert.Equal("component.memory_limit", fault.Kind.Code);
        var roomy = new DestinationTenants(new HeapRoom(long.Parse(fault["memory"], null) * 3 / 4));
        Assert.All(DeliveryFixture.Numbered(1000), tenant => Assert.True(roomy.TryUse(tenant, settings)));
        Assert.False(roomy.TryUse("one more", settings));
        Assert.Null(roomy.ReachedLimit);
    }

    [Fact]
    public void Idle_tenants_return_their_memory()
    {
        var room = new HeapRoom(heapBytes: 16 << 20);
        var tenants = new DestinationTenants(room);
        foreach (var tenant in DeliveryFixture.Numbered(1000))
            tenants.TryUse(tenant, Settings with { TenantsMax = 999 });

        tenants.Keep(new HashSet<string> { "1" }, new HashSet<string>());

        Assert.Equal(MemoryCosts.Tenant, room.KeptBytes);
        Assert.Null(tenants.ReachedLimit);
    }

    /// <summary>Sends one line for each tenant, whose text is the tenant.</summary>
    private async Task SendAsync(string[] tenants)
    {
        var batch = _fixture.Batch(tenants);
        for (var i = 0; i < tenants.Length; i++)
            batch[i].Labels = _fixture.Labels.With(batch[i].Labels, "__tenant_id__", tenants[i]);
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        await inlet.SendAsync(batch, default);
        await _fixture.DeliveredAsync();
    }
}
