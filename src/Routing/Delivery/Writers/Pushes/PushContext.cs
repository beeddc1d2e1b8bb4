using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Pushes;

/// <summary>What the pushes of one lane decide by.</summary>
internal sealed class PushContext
{
    public required LaneKey Lane { get; init; }

    public required EndpointSettings Endpoint { get; init; }

    public required IBackend Backend { get; init; }

    public required IEndpointLink Link { get; init; }

    public required EntryDecoder Decode { get; init; }

    public required Random Random { get; init; }

    public GatewayCheck Gateway { get; } = new();

    public Backoff Backoff => new(Endpoint.BackoffMin, Endpoint.BackoffMax);

    public bool CanLookUp => Backend.Lookup?.IsOn == true;

    public Decision Decide(in PushAnswer answer)
    {
        var decision = Backend.Decide(answer);
        // The endpoint's own tenant_id can be corrected, unlike a tenant that is stored with the data.
        return decision == TenantIds.Invalid && Lane.Tenant.Length == 0 ? new(Verdict.Misconfigured) : decision;
    }
}
