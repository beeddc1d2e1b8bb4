using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Sends each push with the client of its tenant. Tenants share no connection and no token.</summary>
/// <param name="endpoint">The client with the endpoint's own credentials.</param>
internal sealed class TenantPushClient(TenantTable tenants, IPushClient endpoint) : IPushClient
{
    public ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null) => SendAsync(tenant, client => client.PushAsync(body, tenant, cancel, mayLeave));

    public ValueTask<PushAnswer> PushAgainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, int attempts, CancellationToken cancel,
        Func<bool>? mayLeave = null) =>
        SendAsync(tenant, client => client.PushAgainAsync(body, tenant, attempts, cancel, mayLeave));

    public void Dispose() => endpoint.Dispose();

    private async ValueTask<PushAnswer> SendAsync(string tenant, Func<IPushClient, ValueTask<PushAnswer>> push)
    {
        var list = tenants.Current;
        // Check the tenant's rule again, because its entry may have been removed since the lane checked it.
        if (list.GetRule(tenant) != TenantRule.Send)
            return new(PushOutcome.NotSent, 0, default, list.GetHold(tenant).Cause);
        try
        {
            var own = list.Entries.GetValueOrDefault(tenant)?.Push;
            return await (own is null ? push(endpoint) : own.UseAsync(push));
        }
        catch (ComponentException unreadable)
        {
            return PushAnswer.CreateUnsent(EndpointFaults.NoCredentials, unreadable.Message);
        }
    }
}

/// <summary>Sends each query with the client of its tenant.</summary>
/// <param name="endpoint">The client with the endpoint's own credentials.</param>
internal sealed class TenantQueryClient(TenantTable tenants, ILogQuery endpoint) : ILogQuery
{
    public async ValueTask<QueryAnswer> QueryAsync(LogPageQuery query, string tenant, CancellationToken cancel)
    {
        var list = tenants.Current;
        if (list.GetRule(tenant) != TenantRule.Send)
            return new(QueryOutcome.Failed, 0, list.GetHold(tenant).Cause, default);
        try
        {
            return await (list.Entries.GetValueOrDefault(tenant)?.Query is { } own
                ? own.UseAsync(client => client.QueryAsync(query, tenant, cancel))
                : endpoint.QueryAsync(query, tenant, cancel));
        }
        catch (ComponentException unreadable)
        {
            return new(QueryOutcome.Failed, 0, unreadable.Message, default);
        }
    }

    public void Dispose() => endpoint.Dispose();
}
