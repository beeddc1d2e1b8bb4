using Google.Protobuf;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>Hourly totals of a host's ledger, small enough for writers to store when the host departs.</summary>
/// <param name="Since">Earlier hours are left out.</param>
/// <param name="Rows">The rows. They have no source, and their destination only distinguishes lines from
/// samples.</param>
internal sealed record LedgerSummary(DateTimeOffset SpoolCreatedAt, DateTimeOffset Since, IReadOnlyList<LedgerRow> Rows)
{
    /// <summary>The number of hours before the current one that a summary covers, which is the default range of <c>weir
    /// ledger</c>.</summary>
    public const int HoursMax = 24;

    /// <summary>The maximum encoded size. A day of lines and samples fits, but fewer hours do if there are many drop
    /// reasons.</summary>
    public const int BytesMax = 1024;

    /// <summary>The days that the totals by tenant cover, which is as long as a node keeps its own ledger.</summary>
    public const int DaysMax = 30;

    /// <summary>The maximum encoded size of the totals by tenant. A month fits by the hour for four busy tenants, and
    /// by the day for forty.</summary>
    public const int TenantBytesMax = 64 << 10;

    private const int HoursPerDay = 24;
    private const string LinesDestination = "loki.write";
    private const string SamplesDestination = "prometheus.remote_write";

    /// <summary>The highest count that a summary may contain. It is far above any real count of an hour, and low enough
    /// that a host cannot overflow the fleet's sums.</summary>
    private const long CountMax = 1L << 44;

    /// <summary>Whether the rows name their tenants, as they do in a host's final report.</summary>
    public bool IsByTenant { get; private init; }

    /// <summary>The counts of each day (UTC) before this time are summed into the last hour of that day.</summary>
    public DateTimeOffset HourlySince { get; private init; }

    /// <returns>Empty if there are no rows, or if not even the last hour fits.</returns>
    public static ByteString Encode(LedgerRows ledger, DateTimeOffset spoolCreatedAt)
    {
        if (ledger.Rows.Count == 0) return ByteString.Empty;
        var last = ledger.Rows.Max(row => GetHour(row.Hour));
        // Leave out the unverified counts, because writers reject a summary with an outcome that IsValid does not list.
        var known = ledger.Rows.Where(row => row.Note.Outcome != LedgerOutcome.Unverified);
        for (var first = Math.Max(GetHour(ledger.Since), last - HoursMax); first <= last; first++)
        {
            var totals = new LedgerTotals
            {
                SpoolCreatedAtMs = spoolCreatedAt.ToUnixTimeMilliseconds(), FirstHour = first, LastHour = last,
            };
            totals.Outcomes.Add(known.Where(row => GetHour(row.Hour) >= first).GroupBy(
                row => (row.Note.Outcome, Samples: FragmentKinds.Of(row.Note.Destination) == FragmentKind.RemoteWrite),
                (key, rows) => Sum(new OutcomeTotals { Outcome = key.Outcome, IsSamples = key.Samples }, rows, last)));
            if (totals.CalculateSize() <= BytesMax) return totals.ToByteString();
        }

        return ByteString.Empty;
    }

    /// <summary>Encodes totals that name their tenants. If they are too large, the hours before the last day are
    /// summed by day, and then the earliest days are left out.</summary>
    /// <returns>Empty if not even the last day fits.</returns>
    public static ByteString EncodeByTenant(LedgerRows ledger, DateTimeOffset spoolCreatedAt, DateTimeOffset now)
    {
        var totals = new LedgerTotals
        {
            SpoolCreatedAtMs = spoolCreatedAt.ToUnixTimeMilliseconds(), FirstHour = GetHour(ledger.Since),
            LastHour = ledger.Rows.Select(row => GetHour(row.Hour)).Append(GetHour(now)).Max(),
        };
        var accounts = ledger.Rows.Where(row => row.Note.Outcome != LedgerOutcome.Unverified)
            .ToLookup(row => (
                row.Note.Tenant, row.Note.Outcome,
                IsSamples: FragmentKinds.Of(row.Note.Destination) == FragmentKind.RemoteWrite));
        var lastMidnight = GetMidnight(GetHour(now) - HoursMax);
        while (totals.FirstSingleHour == 0 || totals.FirstHour <= lastMidnight)
        {
            totals.Outcomes.Clear();
            foreach (var account in accounts)
            {
                var (tenant, outcome, isSamples) = account.Key;
                var sums = new OutcomeTotals { Tenant = tenant, Outcome = outcome, IsSamples = isSamples };
                AddCounts(sums, account, totals);
                if (sums.Ages.Count > 0) totals.Outcomes.Add(sums);
            }

            if (totals.CalculateSize() <= TenantBytesMax) return totals.ToByteString();
            if (totals.FirstSingleHour == 0) totals.FirstSingleHour = lastMidnight;
            else totals.FirstHour = GetMidnight(totals.FirstHour) + HoursPerDay;
        }

        return ByteString.Empty;
    }

    /// <param name="encoded">A summary from a host, which is not trusted.</param>
    /// <returns>Null if the input is empty, too large or malformed.</returns>
    public static LedgerSummary? Decode(ByteString encoded) => Decode(encoded, isByTenant: false);

    /// <inheritdoc cref="Decode(ByteString)"/>
    public static LedgerSummary? DecodeByTenant(ByteString encoded) => Decode(encoded, isByTenant: true);

    private static LedgerSummary? Decode(ByteString encoded, bool isByTenant)
    {
        if (encoded.IsEmpty || encoded.Length > (isByTenant ? TenantBytesMax : BytesMax)) return null;
        try
        {
            var totals = LedgerTotals.Parser.ParseFrom(encoded);
            if (!totals.Outcomes.All(IsValid)) return null;
            var last = DateTimeOffset.UnixEpoch.AddHours(totals.LastHour);
            var rows = totals.Outcomes.SelectMany(sums => sums.Lines.Select((lines, place) => new LedgerRow(
                last.AddHours(isByTenant ? -sums.Ages[place] : -place), new LedgerNote(
                    "", sums.IsSamples ? SamplesDestination : LinesDestination, sums.Tenant, sums.Outcome, lines,
                    sums.Bytes[place]))));
            return new LedgerSummary(
                DateTimeOffset.FromUnixTimeMilliseconds(totals.SpoolCreatedAtMs),
                DateTimeOffset.UnixEpoch.AddHours(totals.FirstHour), [.. rows.Where(row => row.Note.Lines != 0)])
            {
                IsByTenant = isByTenant, HourlySince = DateTimeOffset.UnixEpoch.AddHours(totals.FirstSingleHour),
            };
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    private static void AddCounts(OutcomeTotals sums, IEnumerable<LedgerRow> rows, LedgerTotals totals)
    {
        var periods = rows.Where(row => GetHour(row.Hour) >= totals.FirstHour).GroupBy(row =>
        {
            var hour = GetHour(row.Hour);
            return hour >= totals.FirstSingleHour ? hour : GetMidnight(hour) + HoursPerDay - 1;
        });
        foreach (var period in periods)
        {
            sums.Ages.Add(totals.LastHour - period.Key);
            sums.Lines.Add(period.Sum(row => row.Note.Lines));
            sums.Bytes.Add(period.Sum(row => row.Note.Bytes));
        }
    }

    private static OutcomeTotals Sum(OutcomeTotals totals, IEnumerable<LedgerRow> rows, int lastHour)
    {
        foreach (var (hour, note) in rows)
        {
            var age = lastHour - GetHour(hour);
            while (totals.Lines.Count <= age)
            {
                totals.Lines.Add(0);
                totals.Bytes.Add(0);
            }

            totals.Lines[age] += note.Lines;
            totals.Bytes[age] += note.Bytes;
        }

        return totals;
    }

    private static bool IsValid(OutcomeTotals totals) => totals.Lines.Count == totals.Bytes.Count
        && totals.Lines.Concat(totals.Bytes).All(count => count is > -CountMax and < CountMax)
        && (totals.Outcome is LedgerOutcome.Read or LedgerOutcome.Again or LedgerOutcome.Copied or LedgerOutcome.Waiting
                or LedgerOutcome.HandedOver or LedgerOutcome.Delivered or LedgerOutcome.DeadLetter
                or LedgerOutcome.Discarded
            || totals.Outcome.StartsWith(LedgerOutcome.DroppedPrefix, StringComparison.Ordinal)
            || totals.Outcome.StartsWith(LedgerOutcome.MissedPrefix, StringComparison.Ordinal));

    private static int GetMidnight(int hour) => hour - hour % HoursPerDay;

    private static int GetHour(DateTimeOffset time) => (int)(time - DateTimeOffset.UnixEpoch).TotalHours;
}
