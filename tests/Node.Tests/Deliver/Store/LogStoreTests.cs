using System.Security.Cryptography;
using Weir.Node.Deliver.Store;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class LogStoreTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-log-store-");
    private readonly LabelSets _labels = new();

    private string DatabasePath => Path.Combine(_folder.FullName, "store.db");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void The_oldest_pushes_go_first_with_the_streams_that_they_alone_had()
    {
        using var store = new LogStore(DatabasePath, _labels, bytesMax: 128 * 1024);

        for (var i = 0; i < 400; i++) store.Add("t", Push($"{{service_name=\"a\", part=\"{i / 200}\"}}", i));

        var stream = Assert.Single(new StoredStreams(store).List("t"));
        Assert.Equal("{part=\"1\", service_name=\"a\"}", $"{stream.Labels}");
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Space_is_used_again_so_the_file_stops_growing()
    {
        using var store = new LogStore(DatabasePath, _labels, bytesMax: 256 * 1024);
        long SizeAfter(int pushes)
        {
            for (var i = 0; i < pushes; i++) store.Add("t", Push("{service_name=\"web\"}", i));
            return new FileInfo(DatabasePath).Length;
        }

        var early = SizeAfter(2000);
        var late = SizeAfter(4000);

        Assert.InRange(late, early, early + early / 4);
    }

    [Fact]
    public void The_days_that_fit_follow_from_the_rate_of_the_last_day()
    {
        var now = DateTimeOffset.UnixEpoch.AddYears(50);
        var push = Push("{service_name=\"web\"}", 0);
        using var store = new LogStore(DatabasePath, _labels, bytesMax: push.Body.Length * 2000L);
        void Add(string tenant, TimeSpan age)
        {
            var time = UnixNanoseconds.Of(now - age);
            store.Add(tenant, push with { Oldest = time, Newest = time });
        }

        var empty = store.Measure(now);
        Add("t", TimeSpan.FromMinutes(5));
        var young = store.Measure(now);
        Add("u", TimeSpan.FromHours(12));
        var halfDay = store.Measure(now);
        Add("v", TimeSpan.FromDays(300));
        var usage = store.Measure(now);

        Assert.Null(empty.Oldest);
        Assert.Null(young.CapacityDays);
        Assert.Equal(500.0, halfDay.CapacityDays);
        Assert.Equal(now.AddDays(-300), usage.Oldest);
        Assert.Equal(1000.0, usage.CapacityDays);
        Assert.Equal(3.0, (usage with { RetentionSeconds = TimeSpan.FromDays(3) }).CapacityDays);
        Assert.Equal(2.0, (usage with { DiskFreeBytes = push.Body.Length }).CapacityDays);
        Assert.Equal(_folder.GetFiles().Sum(file => file.Length), usage.DiskBytes);
    }

    [Fact]
    public void A_restart_keeps_lines_streams_and_the_size()
    {
        var push = Push("{service_name=\"web\"}", 1);
        using (var store = new LogStore(DatabasePath, _labels))
        {
            store.Add("t", push);
            store.Add("u", Push("{service_name=\"db\"}", 2));
        }

        using var reopened = new LogStore(DatabasePath, new LabelSets());
        var kept = (Count(reopened, "t"), Count(reopened, "u"));
        reopened.Add("u", Push("{service_name=\"db\"}", 3));

        Assert.Equal((1, 1), kept);
        Assert.Equal((1, 2), (Count(reopened, "t"), Count(reopened, "u")));
        Assert.Single(new StoredStreams(reopened).List("u"));
        Assert.InRange(reopened.Catalog.Bytes, push.Body.Length * 2.9, push.Body.Length * 3.1);
    }

    [Fact]
    public void A_file_of_a_newer_version_is_left_as_it_is()
    {
        using (var store = new LogStore(DatabasePath, _labels)) store.Add("t", Push("{service_name=\"web\"}", 1));
        using (var database = SqliteDatabase.Open(DatabasePath)) database.Execute("PRAGMA user_version = 99");

        using var closed = new LogStore(DatabasePath, _labels);
        using (var database = SqliteDatabase.Open(DatabasePath)) database.Execute("PRAGMA user_version = 1");
        using var reopened = new LogStore(DatabasePath, _labels);

        Assert.Equal("true", closed.Maintenance.Note!["is_newer"]);
        Assert.Equal(1, Count(reopened, "t"));
    }

    [Fact]
    public void The_file_is_its_owners_alone()
    {
        using var store = new LogStore(DatabasePath, _labels);
        store.Add("t", Push("{service_name=\"web\"}", 1));

        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Assert.All(_folder.GetFiles(), file => Assert.Equal((file.Name, owner), (file.Name, file.UnixFileMode)));
        Assert.Equal(3, _folder.GetFiles().Length);
    }

    [Fact]
    public void A_push_that_fails_halfway_leaves_the_store_as_it_was()
    {
        using var store = new LogStore(DatabasePath, _labels);
        store.Add("t", Push("{service_name=\"web\"}", 1));
        using (var database = SqliteDatabase.Open(DatabasePath))
        {
            database.Execute(
                "CREATE TRIGGER fails BEFORE INSERT ON occurrences BEGIN SELECT RAISE(ABORT, 'no room'); END");
        }

        Assert.Throws<DatabaseException>(() => store.Add("t", Push("{service_name=\"other\"}", 2)));

        Assert.Equal("{service_name=\"web\"}", $"{Assert.Single(new StoredStreams(store).List("t")).Labels}");
        Assert.Equal(1, Count(store, "t"));
    }

    [Fact]
    public void A_slow_follower_loses_pushes_and_learns_how_many_lines()
    {
        var hub = new TailHub();
        using var slow = hub.Follow("t");
        using var other = hub.Follow("u");

        for (var i = 0; i < TailHub.PushesMax + 10; i++) hub.Publish("t", i, Push("{service_name=\"web\"}", i));
        var (dropped, again) = (slow.TakeDropped(), slow.TakeDropped());

        Assert.Equal((10, 0), (dropped, again));
        Assert.Equal(TailHub.PushesMax, slow.Pushes.Count);
        Assert.Equal(0, other.Pushes.Count);
    }

    private int Count(LogStore store, string tenant)
    {
        var count = 0;
        var query = (LogQuery)LogQlParser.Parse("{service_name=~\".+\"}");
        new StoreReader(store, _labels).Read(tenant, new EntryQuery(query, 0, long.MaxValue), _ => count++, default);
        return count;
    }

    /// <summary>About a KiB that does not compress, at a second of its own.</summary>
    private DecodedPush Push(string labels, int second)
    {
        var line = Convert.ToHexString(RandomNumberGenerator.GetBytes(500));
        var body = StorePushTests.Protobuf(labels, line);
        var push = new PushDecoder(_labels).DecodeProtobuf(body);
        return push with { Oldest = second, Newest = second + long.MaxValue / 2 };
    }
}
