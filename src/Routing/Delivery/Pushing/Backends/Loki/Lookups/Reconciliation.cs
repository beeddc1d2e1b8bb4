using System.Globalization;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <summary>Asks an endpoint which entries of a push it has stored, when the result of the push is not
/// known.</summary>
/// <remarks>Entries are compared by stream, timestamp, line and metadata. When in doubt, an entry counts as missing:
/// then it may be stored twice, but is never lost.</remarks>
/// <seealso href="docs/decisions/0015-reconciliation.md"/>
internal sealed class Reconciliation(
    LaneKey lane, EndpointSettings endpoint, string tenant, LookupEvents events, SnappyEncoders encoders)
{
    // A push with an unknown outcome is looked up after this many minimum backoffs, which is a second by default. A 500
    // or a broken connection can occur while the endpoint is still storing the push.
    private const int SettleBackoffs = 2;

    private static readonly TimeSpan SettleTimeMax = TimeSpan.FromSeconds(1);

    /// <summary>The most consecutive lookups that may fail. The push is then sent again unchanged.</summary>
    public const int FailuresMax = 3;

    public const int PushBytesMax = ILookup.BytesMax;

    /// <summary>The most queries of one lookup, counting each page.</summary>
    public const int QueriesMax = 32;

    /// <summary>The most bytes of all responses of one lookup.</summary>
    public const int AnswerBytesMax = 16 * 1024 * 1024;

    /// <summary>The most entries of a page, which is Loki's default limit.</summary>
    public const int PageEntriesMax = 5000;

    // The smallest page size of a query. A page has room for twice as many entries as are looked up, but at least for
    // this many, because smaller pages would only take more queries.
    private const int PageEntriesMin = 100;

    // Loki's error for a page that is too large: "limit > max_entries_limit_per_query (5000 > 1000)".
    private const string LimitRefusal = "limit > max_entries_limit";

    private readonly LookupMetrics _metrics =
        events.LookupMetricsOf(lane.Destination, endpoint.Host, tenant);

    /// <summary>The wait before a push with an unknown outcome is looked up.</summary>
    public TimeSpan SettleTime { get; } =
        endpoint.BackoffMin * SettleBackoffs < SettleTimeMax ? endpoint.BackoffMin * SettleBackoffs : SettleTimeMax;

    private int _pageEntriesMax = PageEntriesMax;

    public bool IsOn => Access is { IsOn: true } && endpoint.GetRule(tenant) == TenantRule.Send;

    /// <summary>Whether the endpoint is a Weir store, which hides no old entries.</summary>
    public bool ShowsAllStored { get; private set; }

    private EndpointLookup? Access => endpoint.GetLookup(tenant);

    /// <summary>Looks up lines once, outside any push.</summary>
    /// <returns>The indexes of the lines that were found; null if the lookup failed or is disabled.</returns>
    public static async ValueTask<int[]?> FindPresentAsync(
        LaneKey lane, EndpointSettings endpoint, Fragment lines, PushingContext context, CancellationToken cancel)
    {
        var tenant = endpoint.ResolveTenant(lane.Tenant);
        var queries = new Reconciliation(lane, endpoint, tenant, context.LookupEvents, context.Encoders);
        if (!queries.IsOn) return null;

        var all = Enumerable.Range(0, lines.Facts.Entries);
        var lookup = await queries.FindAsync(PushBody.Join([lines], isInDoubt: false), cancel);
        return lookup.Outcome switch
        {
            LookupOutcome.Found => [.. all],
            LookupOutcome.Partly => [.. all.Except(lookup.Rest!.Places!)],
            LookupOutcome.Missing => [],
            _ => null,
        };
    }

    /// <summary>Looks up the entries of a push. Waits while too many others are looked up.</summary>
    public async ValueTask<Lookup> FindAsync(PushBody push, CancellationToken cancel)
    {
        var charge = push.Facts.UncompressedLength;
        if (charge > PushBytesMax) return Conclude(new Lookup(LookupOutcome.SkippedOverLimit), push, 0);
        await Access!.Gate.EnterAsync(charge, cancel);
        try
        {
            if (!DoubtfulEntries.TryRead(push, out var entries))
                return Conclude(new Lookup(LookupOutcome.Failed, Detail: "its streams cannot be queried"), push, 0);
            var stopped = await SearchAsync(entries, cancel);
            return Conclude(stopped ?? Compare(entries), push, entries.Found);
        }
        finally
        {
            Access!.Gate.Exit(charge);
        }
    }

    /// <summary>Pauses the lookups for an endpoint that accepts pushes but has no route for queries.</summary>
    public void TurnOff(in Lookup lookup)
    {
        if (Access!.TurnOff())
            events.PushLookedUp(lane, lookup with { Outcome = LookupOutcome.Refused }, 0, 0, isOff: true);
    }

    /// <returns>Null if all queries succeeded. Otherwise the reason why the search stopped.</returns>
    private async ValueTask<Lookup?> SearchAsync(DoubtfulEntries entries, CancellationToken cancel)
    {
        var selectors = StreamSelectors.Of(entries.Streams);
        var isBroad = selectors.Count > QueriesMax;
        if (isBroad) selectors = StreamSelectors.CreateBroad(entries.Streams);
        var (queries, bytes) = (QueriesMax, AnswerBytesMax);
        if (selectors.Count > queries) return new Lookup(LookupOutcome.SkippedOverLimit);
        foreach (var (selector, streams) in selectors)
        {
            var wanted = isBroad ? PageEntriesMax : Math.Max(2 * streams.Sum(stream => stream.Entries), PageEntriesMin);
            var to = streams.Max(stream => stream.Until) + 1;
            for (var from = streams.Min(stream => stream.From); from < to;)
            {
                if (queries-- == 0) return new Lookup(LookupOutcome.SkippedOverLimit);
                _metrics.Queries.Increment();
                var limit = Math.Min(wanted, _pageEntriesMax);
                var answer = await Access!.Query.QueryAsync(
                    new LogPageQuery(selector, from, to, limit, bytes), tenant, cancel);
                if (AllowedEntries(answer) is { } allowed && allowed < limit)
                {
                    _pageEntriesMax = allowed;
                    continue;
                }

                if (Fault(answer) is { } fault) return fault;
                ShowsAllStored = answer.ShowsAllStored;
                bytes -= answer.Body.Length;
                _metrics.AnswerBytes.Add((long)answer.Body.Length);
                if (StoredEntries.Read(answer.Body) is not { } page)
                    return new Lookup(LookupOutcome.Failed, Detail: "the response is not a Loki query result");
                Mark(entries, streams, page);
                if (page.Count < limit) break;
                // The next page starts at this page's last timestamp, so paging cannot advance if a full page has only
                // one timestamp.
                if (page.Until <= from) return new Lookup(LookupOutcome.SkippedOverLimit);
                from = page.Until;
            }
        }

        return null;
    }

    private static void Mark(DoubtfulEntries entries, IReadOnlyList<DoubtfulStream> streams, StoredEntries page)
    {
        var more = new Dictionary<string, string>(StringComparer.Ordinal);
        // Index by the label with the most values, because a broad query can be about thousands of streams.
        var key = streams[0].Labels.Keys.MaxBy(name => streams.DistinctBy(stream => stream.Labels[name]).Count())!;
        var candidates = streams.ToLookup(stream => stream.Labels[key], StringComparer.Ordinal);
        foreach (var stored in page.Streams)
        {
            foreach (var stream in candidates[stored.Labels.GetValueOrDefault(key, "")])
            {
                if (!stream.IsNamedBy(stored.Labels, more) || (page.IsCategorized && more.Count > 0)) continue;
                foreach (var entry in stored.Entries)
                {
                    var whole = page.IsCategorized ? entry : entry with { Metadata = more };
                    entries.Mark(stream, whole, page.IsCategorized);
                }
            }
        }
    }

    private Lookup Compare(DoubtfulEntries entries)
    {
        if (entries.Found == entries.Count) return new Lookup(LookupOutcome.Found);
        return entries.Found == 0
            ? new Lookup(LookupOutcome.Missing)
            : new Lookup(LookupOutcome.Partly, entries.Missing(encoders));
    }

    /// <returns>The page size that the endpoint allows, if it has rejected a larger one; otherwise null.</returns>
    private static int? AllowedEntries(in QueryAnswer answer)
    {
        if (answer.Status != 400 || !answer.Detail.Contains(LimitRefusal, StringComparison.Ordinal)) return null;
        var number = answer.Detail.AsSpan(answer.Detail.LastIndexOf("> ", StringComparison.Ordinal) + 2);
        var end = number.IndexOfAnyExceptInRange('0', '9');
        return int.TryParse(end < 0 ? number : number[..end], CultureInfo.InvariantCulture, out var allowed)
            && allowed > 0 ? allowed : null;
    }

    private static Lookup? Fault(in QueryAnswer answer) => answer.Outcome switch
    {
        QueryOutcome.Unreachable =>
            new Lookup(LookupOutcome.Unreachable, Detail: answer.Detail.TrimEnd('.')) { Failure = answer.Failure },
        QueryOutcome.Failed =>
            new Lookup(LookupOutcome.Failed, Detail: answer.Detail.TrimEnd('.')) { Failure = answer.Failure },
        QueryOutcome.TooLarge => new Lookup(LookupOutcome.SkippedOverLimit),
        _ => answer.Status switch
        {
            200 => null,
            // These statuses concern this query or this moment, not the permission to query: its range, size or rate, a
            // gateway without a route while it starts (404), or a client that was cut off (499). A retry may succeed.
            400 or 404 or 408 or 413 or 422 or 425 or 429 or 499 or >= 500 and not 501 =>
                new Lookup(LookupOutcome.Failed, Detail: LaneErrors.Describe(answer.Status, answer.Detail))
                {
                    IsNotFound = answer.Status == 404 || AnswerText.IsWrongPath(answer.Detail),
                },
            // 401, 403, 405, 501 or a redirect to a login page: queries are not allowed.
            _ => new Lookup(LookupOutcome.Refused, Detail: LaneErrors.Describe(answer.Status, answer.Detail)),
        },
    };

    private Lookup Conclude(Lookup lookup, PushBody push, int found)
    {
        _metrics.Outcome(lookup.Outcome).Increment();
        if (lookup.Outcome is LookupOutcome.Found or LookupOutcome.Missing or LookupOutcome.Partly)
        {
            _metrics.Entries("found").Add((long)found);
            _metrics.Entries("missing").Add((long)(push.Facts.Entries - found));
            Access!.TurnOn();
        }

        var isOff = lookup.Outcome == LookupOutcome.Refused && Access!.TurnOff();
        events.PushLookedUp(lane, lookup, push.Facts.Entries, found, isOff);
        return lookup;
    }
}
