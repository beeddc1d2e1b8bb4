using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Reads the ledger. Each read has its own connection, because adding up a long backlog takes time and lanes
/// must not wait for it.</summary>
internal sealed class LedgerReader(string path) : IDisposable
{
    private const string Rows =
        $"""
        SELECT hour, source, destination, tenant, outcome, lines, bytes
        FROM ledger JOIN accounts ON id = account WHERE hour >= ?1 AND lines <> 0
        UNION ALL
        SELECT hour, source, destination, tenant, outcome, bytes, 0
        FROM ledger JOIN accounts ON id = account WHERE hour >= ?1 AND outcome = '{LedgerOutcome.Unverified}'
        UNION ALL
        SELECT hour, source, destination, tenant, '{LedgerOutcome.Waiting}',
            sum(coalesce(slices.entries, fragments.entries)), sum(coalesce(slices.line_bytes, fragments.line_bytes))
        FROM owed JOIN fragments ON fragments.id = owed.fragment JOIN routes ON routes.id = fragments.route
            JOIN accounts ON accounts.id = account JOIN lanes ON lanes.id = owed.lane {SliceTable.Join}
        WHERE hour >= ?1 GROUP BY account, destination, tenant
        UNION ALL
        SELECT hour, source, destination, tenant, '{LedgerOutcome.DeadLetter}', sum(entries), sum(line_bytes)
        FROM dead_letters JOIN accounts ON accounts.id = account
        WHERE hour >= ?1 AND {DeadLetterTable.IsNoCopy} GROUP BY account, destination, tenant
        """;

    private const string FirstHour = $"SELECT max(hour) + 1 FROM accounts WHERE source = '{LedgerTable.Pruned}'";

    /// <summary>How long the balance of the last day is cached, so that not every metrics scrape computes it.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(5);

    private readonly Lock _reading = new();
    private (long At, LedgerBalance Balance)? _lastDay;
    private bool _isDisposed;

    /// <summary>Reads the rows from one consistent snapshot.</summary>
    /// <param name="since">The rows start with the hour that contains this time.</param>
    public LedgerRows Read(DateTimeOffset since)
    {
        lock (_reading)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            using var database = SqliteDatabase.Open(path);
            database.Execute("BEGIN");
            var from = Math.Max(LedgerTable.HourOf(since), database.Number(FirstHour));
            using var row = database.Query(Rows).Bind(1, from);
            var rows = new List<LedgerRow>();
            while (row.Step())
            {
                rows.Add(new LedgerRow(DateTimeOffset.UnixEpoch.AddHours(row.Long(0)), new LedgerNote(
                    row.Text(1), row.Text(2), row.Text(3), row.Text(4), row.Long(5), row.Long(6))));
            }

            return new LedgerRows(DateTimeOffset.UnixEpoch.AddHours(from), rows);
        }
    }

    /// <summary>The balance of all lines and samples of the last 24 hours. The result is cached for 5
    /// minutes.</summary>
    public LedgerBalance LookAtLastDay(TimeProvider time)
    {
        lock (_reading)
        {
            if (_isDisposed) return new LedgerBalance();
            if (_lastDay is { } last && time.GetElapsedTime(last.At) < LookEvery) return last.Balance;
            var balance = new LedgerBalance();
            try
            {
                var rows = Read(time.GetUtcNow().AddDays(-1)).Rows;
                balance = LedgerView.Sum(LedgerView.Of(rows, LedgerGrouping.Node, node: ""));
            }
            catch (IOException)
            {
                // The spool reports disk failures itself.
            }

            _lastDay = (time.GetTimestamp(), balance);
            return balance;
        }
    }

    /// <param name="since">The first hour to count. Earlier hours are included if their lines were sent in or after
    /// this hour.</param>
    /// <param name="commits">The spool's write lock. It is held briefly, so that the counts in the database and
    /// <paramref name="edgeTable"/> reflect the same commit.</param>
    public StreamCounts CountStreams(int since, Lock commits, EdgeTable edgeTable, TimeProvider time)
    {
        lock (_reading)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            using var database = SqliteDatabase.Open(path);
            database.Execute("BEGIN");
            EdgeSnapshot edges;
            lock (commits)
            {
                _ = database.Number("SELECT count(*) FROM stream_changes"); // the first read fixes SQLite's snapshot
                edges = edgeTable.Copy(time.GetUtcNow());
            }

            var sinceMs = since * TimeSpan.MillisecondsPerHour;
            var late = LateHourTable.Read(database, sinceMs);
            var lateHours = late.Keys.Select(key => key.Hour).Where(hour => hour < since).ToHashSet();
            var counts = new Dictionary<StreamHour, StreamSum>();
            using (var row = database.Query(
                $"""
                SELECT stream, hour, entries, hash, line_bytes FROM stream_hours
                WHERE hour >= {since} OR hour IN ({string.Join(',', lateHours)})
                """))
            {
                while (row.Step())
                {
                    var at = new StreamHour(row.Int(0), row.Int(1));
                    counts[at] = new StreamSum(row.Long(2), row.Long(3), row.Long(4), LacksBytes: row.IsNull(4));
                }
            }

            foreach (var (at, count) in StreamChange.ReadAll(database, out _))
                counts[at] = counts.GetValueOrDefault(at) + count;

            var hours = counts.Where(count => count.Value.Entries > 0)
                .Where(count => count.Key.Hour >= since || lateHours.Contains(count.Key.Hour))
                .ToLookup(count => count.Key.Stream);
            var streams = new List<CountedStream>();
            using var name = database.Query("SELECT id, destination, tenant, labels FROM streams ORDER BY id");
            while (name.Step())
            {
                var destination = name.Text(1);
                var tenant = name.Text(2);
                CountedHour[] own = [.. hours[name.Int(0)].OrderBy(count => count.Key.Hour)
                    .Select(count => count.Value.ToCount(count.Key.Hour) with
                    {
                        Late = LateHourTable.Find(late, count.Key, destination, tenant),
                        Edge = edges.Edges.TryGetValue(count.Key, out var edge) ? edge : null,
                    })
                    .Where(hour => hour.Hour >= since || hour.Late?.SentMs >= sinceMs)];
                if (own.Length > 0) streams.Add(new CountedStream(destination, tenant, name.Text(3), own));
            }

            CountedHour[] others = [.. hours[StreamTable.Others].Select(count => count.Value.ToCount(count.Key.Hour))];
            return new StreamCounts(streams, others.Sum(hour => hour.Entries))
            {
                EdgesSince = edges.Since, OtherHours = others,
            };
        }
    }

    /// <summary>Waits for a running read and prevents new ones. Call it before the spool's other connections close,
    /// because the last one to close must be the one that preserves the write-ahead log.</summary>
    public void Dispose()
    {
        lock (_reading) _isDisposed = true;
    }
}
