using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The settings and state that all pushes of one lane share.</summary>
internal sealed class PushContext
{
    public required LaneKey Lane { get; init; }

    public required EndpointSettings Endpoint { get; init; }

    public required IBackend Backend { get; init; }

    public required IEndpointLink Link { get; init; }

    public required EntryDecoder Decode { get; init; }

    public required Random Random { get; init; }

    public GatewayCheck Gateway { get; } = new();

    public ReceiverCheck Receiver => field ??= new ReceiverCheck(Endpoint.Url, LanePauses.IdOf(Lane));

    public Backoff Backoff => new(Endpoint.BackoffMin, Endpoint.BackoffMax);

    public bool CanLookUp => Backend.Lookup?.IsOn == true && !Receiver.IsSuspect;

    /// <inheritdoc cref="ReceiverCheck.Review"/>
    public PushAnswer Review(in PushAnswer answer, TimeSpan now, bool isParallel = false)
    {
        // Do not compare Mimir's 202 for samples of the other HA replica with the usual success response. Mimir
        // alternates between the two, and no other site sends this text.
        var isDeduplicated = answer.Status == 202 && AnswerText.IsOtherReplica(answer.Detail);
        var isCompared = !isDeduplicated && Backend.Decide(answer).Verdict == Verdict.Accepted;
        return Receiver.Review(isCompared ? answer : answer with { Shape = null }, now, isParallel);
    }

    public Decision Decide(in PushAnswer answer)
    {
        if (answer.IsUnusual || answer.IsUntested) return new Decision(Verdict.Misconfigured);
        var decision = Backend.Decide(answer);
        // A lane without a tenant sends the endpoint's tenant_id. If that is invalid, keep the data, because an
        // operator can correct the setting. A tenant that is stored with the data cannot be corrected.
        return decision == TenantIds.Invalid && Lane.Tenant.Length == 0 ? new(Verdict.Misconfigured) : decision;
    }
}
