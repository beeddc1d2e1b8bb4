using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <summary>The result of a lookup: the indexes of the lines that are present, absent or unknown.</summary>
/// <param name="Unknown">Lines that Loki cannot show yet, or that could not be queried.</param>
internal sealed record LinePresence(int[] Present, int[] Absent, int[] Unknown);

/// <summary>Runs the queries of a <see cref="Reconciliation"/> for a lane. It retries failed queries, and shows the
/// cause of the wait in the lane's status.</summary>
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

            // Wait and retry. The first failure does not count as a problem yet, since a load balancer may have closed
            // an idle connection.
            var wait = new PushStep.Wait(SettleTime, lookup.ToAnswer());
            await port.WaitAsync(wait with { IsFirstFailure = tries == Reconciliation.FailuresMax }, cancel);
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
            // The endpoint has just answered a push, so a 404 means that it serves no queries.
            if (lookup.IsNotFound) TurnOff(lookup);
            if (!lookup.IsServerDown) break;

            var delay = backoff.Delay(failures, lane.Random);
            await port.WaitAsync(new PushStep.Wait(delay, lookup.ToAnswer()) { Retried = body }, cancel);
        }

        return null;
    }

    /// <summary>Looks up lines whose request Loki has just answered.</summary>
    public async ValueTask<LinePresence> FindAsync(PushEntries entries, int[] part, CancellationToken cancel)
    {
        var missing = IsOn && part.Length > 0 ? await FindMissingAsync(entries.Slice(part), cancel) : null;
        if (missing is null) return new LinePresence([], [], Unknown: part);
        var (absent, hidden) = entries.Separate(missing, entry => IsVisible(entry.Timestamp));
        return new LinePresence([.. part.Except(missing)], absent, hidden);
    }

    /// <summary>Whether a query shows a line with this timestamp that has just been stored.</summary>
    public bool IsVisible(long timestamp)
    {
        var now = lane.Time.GetUtcNow();
        return _queries.ShowsAllStored || !LokiVisibility.MayBeHidden(timestamp, sentAt: now, now);
    }

    public void TurnOff(in Lookup lookup) => _queries.TurnOff(lookup);
}
