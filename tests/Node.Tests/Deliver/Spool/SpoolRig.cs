using Microsoft.Data.Sqlite;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>A spool in a directory of its own, which goes with the test.</summary>
internal sealed class SpoolRig : IAsyncDisposable
{
    public static readonly LaneKey Lane = LaneOf("a");

    /// <param name="directory">Null: a new one.</param>
    public SpoolRig(string? directory = null)
    {
        Directory = directory ?? System.IO.Directory.CreateTempSubdirectory("weir-spool-").FullName;
        Options = new SpoolOptions { Directory = Directory };
    }

    public string Directory { get; }

    public MetricRegistry Metrics { get; } = new();

    public SpoolOptions Options { get; set; }

    public SegmentDisk? Disk { get; set; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public RecordedLog Log { get; } = new();

    public SqliteSpool Spool { get; private set; } = null!;

    public string Database => Path.Combine(Directory, "spool.db");

    public IReadOnlyList<string> Segments =>
        [.. System.IO.Directory.GetFiles(Path.Combine(Directory, "segments")).Order(StringComparer.Ordinal)];

    public static LaneKey LaneOf(string endpoint, string tenant = "t") => new("loki.write.x", endpoint, tenant, 0);

    public static Fragment Fragment(int seed, int length = 1000, params string[] endpoints) =>
        Fragment("t", seed, length, endpoints);

    public static Fragment Fragment(string tenant, int seed, int length = 1000, params string[] endpoints)
    {
        var body = new byte[length];
        new Random(seed).NextBytes(body);
        var facts = new FragmentFacts(length * 3, 10 + seed, length * 2, 1000 + seed, 2000 + seed);
        return new(new("loki.write.x", tenant, 0), endpoints.Length == 0 ? ["a"] : endpoints, facts, body);
    }

    public static SourcePosition Position(string key, long offset, string context = "") =>
        new(new SourceKey("loki.source.file.x", key), offset, context);

    public static DeadLetter Letter(int seed, int length = 1000, string endpoint = "a")
    {
        var fragment = Fragment(seed, length);
        return new(LaneOf(endpoint), fragment.Facts, fragment.Body, "ingester_error", 400, "too old",
            DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000 + seed));
    }

    public SqliteSpool Open() =>
        Spool = SqliteSpool.Open(Options, new SpoolEvents(Log, Metrics), Time, new Random(1), Disk);

    public async Task<SqliteSpool> ReopenAsync()
    {
        await Spool.DisposeAsync();
        return Open();
    }

    /// <returns>The same, with their ids.</returns>
    public async Task<IReadOnlyList<Fragment>> CommitAsync(params Fragment[] fragments)
    {
        await Spool.CommitAsync(new SpoolTransaction { Fragments = fragments }, default);
        return fragments;
    }

    public async Task AcknowledgeAsync(IEnumerable<Fragment> fragments, string endpoint = "a") =>
        await Spool.CommitAsync(
            new SpoolTransaction { Acknowledged = [.. fragments.Select(one => new Acknowledgement(one.Id, endpoint))] },
            default);

    public async Task<IReadOnlyList<Fragment>> ReadAllAsync(LaneKey? lane = null)
    {
        var all = new List<Fragment>();
        for (var afterId = 0L; ; afterId = all[^1].Id)
        {
            var some = await Spool.ReadAsync(lane ?? Lane, afterId, 100, 1 << 20, default);
            if (some.Count == 0) return all;
            all.AddRange(some);
        }
    }

    public async Task<IReadOnlyList<DeadLetter>> LettersAsync() =>
        [.. (await Spool.ListDeadLettersAsync(0, 1000, default)).Select(stored => stored.Letter)];

    /// <summary>Turns a letter into a fragment, with the transaction of a resend.</summary>
    public async Task ResendAsync(StoredDeadLetter stored)
    {
        var (lane, letter) = (stored.Letter.Lane, stored.Letter);
        var key = new FragmentKey(lane.Destination, lane.Tenant, lane.Partition);
        await Spool.CommitAsync(new SpoolTransaction
        {
            Fragments = [new Fragment(key, [lane.Endpoint], letter.Facts, letter.Body) { Account = letter.Account }],
            Revised = [new RevisedLetter(stored, LetterExit.Resent, [])],
        }, default);
    }

    /// <summary>What a metric shows, as in <c>weir_spool_torn_bytes_total 12</c>.</summary>
    public double Metric(string name) =>
        Metrics.Render().Split('\n').Where(line => line.StartsWith(name, StringComparison.Ordinal))
            .Sum(line => double.Parse(line[(line.LastIndexOf(' ') + 1)..]));

    /// <summary>Changes the database behind the spool's back.</summary>
    public void Execute(string sql)
    {
        SqliteNative.Load();
        using var connection = new SqliteConnection($"Data Source={Database};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    /// <summary>Rows of a table, as any reader finds them.</summary>
    public long Count(string table)
    {
        using var connection = new SqliteConnection($"Data Source={Database};Pooling=False;Mode=ReadOnly");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT count(*) FROM {table}";
        return (long)command.ExecuteScalar()!;
    }

    /// <summary>Copies the directory as a crash would leave it: no lock, nothing closed.</summary>
    public SpoolRig Snapshot()
    {
        var copy = new SpoolRig { Disk = null };
        copy.Options = Options with { Directory = copy.Directory };
        System.IO.Directory.CreateDirectory(Path.Combine(copy.Directory, "segments"));
        foreach (var file in System.IO.Directory.GetFiles(Directory, "*", SearchOption.AllDirectories))
        {
            if (file.EndsWith("lock") || file.EndsWith("-shm")) continue;
            var target = Path.Combine(copy.Directory, Path.GetRelativePath(Directory, file));
            System.IO.Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }

    public async ValueTask DisposeAsync()
    {
        if (Spool is not null) await Spool.DisposeAsync();
        System.IO.Directory.Delete(Directory, recursive: true);
    }
}

/// <summary>Keeps what was logged.</summary>
internal sealed class RecordedLog : IProcessLog
{
    private readonly Lock _gate = new();
    private readonly List<(LogSeverity Severity, string Message)> _lines = [];

    public IReadOnlyList<(LogSeverity Severity, string Message)> Lines
    {
        get
        {
            lock (_gate) return [.. _lines];
        }
    }

    public bool IsEnabled(LogSeverity severity) => true;

    public void Write(LogSeverity severity, string component, string message, params ReadOnlySpan<LogField> fields)
    {
        lock (_gate) _lines.Add((severity, message));
    }

    public void Print(string component, string message, params ReadOnlySpan<LogField> fields) =>
        Write(LogSeverity.Info, component, message, fields);
}
