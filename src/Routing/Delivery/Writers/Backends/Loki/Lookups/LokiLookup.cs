using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Pushes;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Actors;

namespace Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;

/// <summary>Repeats the queries of a <see cref="Reconciliation"/> that fail, and shows why the lane waits.</summary>
internal sealed class LokiLookup(BackendContext lane, IPushPort port) : ILookup
{
    private readonly Reconciliation _queries =
        new(lane.Lane, lane.Endpoint, lane.Tenant, lane.Writer.LookupEvents, lane.Writer.Encoders);

    public bool IsOn => _queries.IsOn;

    public TimeSpan SettleTime => _queries.SettleTime;

    /// <remarks>A lookup that fails is repeated soon, however long the backoff of the push has become.</remarks>
    public async ValueTask<Lookup> FindAsync(PushBody body, bool hasFailed, CancellationToken cancel)
    {
        for (var tries = hasFailed ? 1 : Reconciliation.FailuresMax; ; tries--)
        {
            var lookup = await _queries.FindAsync(body, cancel);
            if (lookup.Outcome == LookupOutcome.Unreachable && lane.Endpoint.Lookup!.SharesServer)
                return lookup with { IsServerDown = true };
            if (tries == 1 || lookup.Outcome is not (LookupOutcome.Failed or LookupOutcome.Unreachable)) return lookup;
            await port.WaitAsync(new PushStep.Wait(SettleTime, lookup.ToAnswer()), cancel);
        }
    }

    public async ValueTask<int[]?> FindMissingAsync(PushBody body, CancellationToken cancel)
    {
        var backoff = new Backoff(lane.Endpoint.BackoffMin, lane.Endpoint.BackoffMax);
        for (var failures = 1; IsOn; failures++)
        {
            var lookup = await FindAsync(body, hasFailed: false, cancel);
            if (lookup.Outcome == LookupOutcome.Found) return [];
            if (lookup.Outcome is LookupOutcome.Missing or LookupOutcome.Partly) return (lookup.Rest ?? body).Places;
            if (lookup.IsNotFound) TurnOff(lookup); // it has just answered a push
            if (!lookup.IsServerDown) break;

            var delay = backoff.Delay(failures, lane.Random);
            await port.WaitAsync(new PushStep.Wait(delay, lookup.ToAnswer()) { Retried = body }, cancel);
        }

        return null;
    }

    public void TurnOff(in Lookup lookup) => _queries.TurnOff(lookup);
}
