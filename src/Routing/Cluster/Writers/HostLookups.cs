using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Looks up lines for a host, which has no credentials for the endpoint. The host learns only whether lines
/// that it has itself are stored, and only for tenants that it may send for.</summary>
internal static class HostLookups
{
    /// <summary>The time limit of a lookup. It is below the host's timeout, after which the host would treat the
    /// connection as dead.</summary>
    private static readonly TimeSpan TimeMax = OfferLimits.TurnMax - OfferLimits.LeaseMargin;

    public static async Task<WriterMessage> AnswerAsync(
        LineLookup lookup, Caller host, Intake intake, CancellationToken cancel)
    {
        var answer = new WriterMessage { Incarnation = intake.Context.Incarnation, IsLookedUp = false };
        var endpoint = intake.FindEndpoint(lookup.Destination, lookup.Endpoint);
        var refusal = intake.FindRefusal(host, new Proposal { Tenant = lookup.Tenant }, endpoint);
        if (endpoint is null || refusal is not null) return answer;

        using var late = new CancellationTokenSource(TimeMax, intake.Context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        if (lookup.AcceptedBy.Length > 0)
        {
            answer.CopyVerdict = (int)await ReceiverProbe.JudgeCopiesAsync(
                endpoint, lookup.Tenant, lookup.AcceptedBy, either.Token);
            return answer;
        }

        var lines = ReadLines(lookup);
        if (lines is null) return answer;
        var lane = new LaneKey(lookup.Destination, endpoint.Name, lookup.Tenant, 0);
        // Register the tenant during the lookup, so that its metrics are removed afterwards unless a slot uses them.
        intake.Context.Events.Lanes.Add(lane.Destination, lane.Tenant);
        try
        {
            var present = await Reconciliation.FindPresentAsync(lane, endpoint, lines, intake.Context, either.Token);
            answer.IsLookedUp = present is not null;
            answer.Present.Add(present ?? []);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The host asks again later.
        }
        finally
        {
            intake.Context.Events.Lanes.Remove([(lane.Destination, lane.Tenant)]);
        }

        return answer;
    }

    /// <returns>Null if the lookup is malformed.</returns>
    private static Fragment? ReadLines(LineLookup lookup)
    {
        var facts = lookup.Contents?.ToFacts() ?? default;
        var isPossible = facts.Entries > 0 && facts.Entries <= facts.UncompressedLength
            && facts.UncompressedLength <= ILookup.BytesMax && lookup.Tenant.Length <= OfferLimits.NameLengthMax;
        var lines = new Fragment(new(lookup.Destination, lookup.Tenant, 0), [], facts, lookup.Body.Memory);
        return isPossible && FragmentCheck.FindFault(lines) is null ? lines : null;
    }
}
