using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Errors;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Each push is a second later, and each line takes about 160 bytes in a block.</summary>
[Trait("Kind", "Slow")]
public sealed class StoreReserveTests : SearchTrial
{
    private const int BytesMax = 1 << 20;
    private const string Tenant = StoreRoutes.DefaultTenant;

    private readonly ManualTime _time = new(UnixNanoseconds.ToTime(Sent));
    private readonly Random _random = new(1);

    private string StorePath => Path.Combine(Folder.FullName, "store.db");

    [Theory]
    [InlineData("mailer", 1)]
    [InlineData("mailer", 100)]
    [InlineData("pay", 1)]
    public void A_storm_evicts_only_its_own_lines_also_from_shared_pushes(string loudJob, int loudStreams)
    {
        using var store = Open();
        var storm = Enumerable.Range(0, loudStreams).Select(i => new Lines(loudJob, 100 / loudStreams, $"loud{i}"));

        Add(store, 200, [new("pay", 1), .. storm]);

        Assert.Equal(Enumerable.Range(1, 200), ReadSeconds(store, "file=\"log\""));
        Assert.InRange(ReadSeconds(store, "file=\"loud0\"")[0], 145, 180);
        Assert.InRange(store.Measure(_time.GetUtcNow()).Bytes, BytesMax * 0.6, BytesMax);
    }

    [Fact]
    public void Equal_services_lose_their_oldest_lines_alike_also_after_a_restart()
    {
        using (var first = Open()) Add(first, 200, new("a", 10), new("b", 20), new("c", 10));
        using var store = Open();

        Add(store, 20, new("a", 10), new("b", 20), new("c", 10));

        Assert.Equal(0, CountReservedBytes());
        Assert.Equal(ReadSeconds(store, "job=\"a\"")[0], ReadSeconds(store, "job=\"b\"")[0]);
    }

    [Fact]
    public void In_a_full_reserve_the_largest_service_loses_its_oldest_lines()
    {
        using var store = Open();
        Add(store, 100, new("web", 40), new("pay", 1));

        Add(store, 200, new Lines("mailer", 100));

        Assert.Equal(Enumerable.Range(1, 100), ReadSeconds(store, "job=\"pay\""));
        var web = ReadSeconds(store, "job=\"web\"").Distinct().ToList();
        Assert.Equal(Enumerable.Range(101 - web.Count, web.Count), web);
        Assert.InRange(web.Count, 15, 40);
        Assert.InRange(CountReservedBytes(), BytesMax / 8, BytesMax / 4 + BytesMax / 32);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_storm_of_more_streams_than_the_store_remembers_leaves_small_services_their_reserve(bool areServices)
    {
        for (var round = 0; round < 2; round++)
        {
            using var store = Open(streamsMax: 30);
            for (var i = round * 100; i < round * 100 + 100; i++)
            {
                var storm = new Lines(areServices ? $"mailer{i}" : "mailer", 100, $"{i}");
                Add(store, 1, i % 10 == 0 ? [new("pay", 1), storm] : [storm]);
            }

            Assert.InRange(ReadSeconds(store, "job=~\"mailer.*\"")[0], round * 100 + 30, round * 100 + 100);
            Assert.Equal(round * 10 + 10, ReadSeconds(store, "job=\"pay\"").Count);
        }
    }

    [Fact]
    public void In_a_reserve_with_too_many_streams_the_service_with_the_most_loses_its_oldest()
    {
        using var store = Open(streamsMax: 30);

        for (var i = 1; i <= 150; i++) Add(store, 1, new("pay", 1), new("cron", 1, $"run{i}"), new("mailer", 100));

        Assert.Equal(Enumerable.Range(1, 150), ReadSeconds(store, "job=\"pay\""));
        var runs = ReadSeconds(store, "job=\"cron\"");
        Assert.Equal(Enumerable.Range(151 - runs.Count, runs.Count), runs);
        Assert.InRange(ReadSeconds(store, "job=\"mailer\"")[0] - runs[0], 5, 31);
        var history = new StoreSearch(store, Labels).FindHistory(new LineQuery(LogFilter.All, 0, long.MaxValue))!;
        Assert.Equal(Sent + runs[0] * Second, history.Services.Single(service => service.Service == "cron").From);
    }

    [Fact]
    public void After_its_oldest_reserved_lines_were_evicted_a_service_does_not_claim_their_period()
    {
        using var store = Open();
        Add(store, 100, new Lines("web", 40));

        Add(store, 200, new Lines("mailer", 100));

        var history = new StoreSearch(store, Labels).FindHistory(new LineQuery(LogFilter.All, 0, long.MaxValue))!;
        var oldest = Sent + ReadSeconds(store, "job=\"web\"")[0] * Second;
        Assert.InRange(history.GetCompleteFrom("", "web"), oldest - Second + 40, oldest);
    }

    [Fact]
    public void Whoever_is_loud_and_whenever_it_restarts_each_stream_has_its_newest_lines_once_without_a_gap()
    {
        string[] jobs = ["a", "b", "c", "d"];
        for (var round = 1; round <= 20; round++)
        {
            using var store = Open();
            Lines[] push = [.. jobs.Select(job => new Lines(job, _random.Next(3) == 0 ? 100 : _random.Next(1, 9)))];

            Add(store, 30, push);

            foreach (var seconds in jobs.Select(job => ReadSeconds(store, $"job=\"{job}\"").Distinct().ToList()))
                Assert.Equal(Enumerable.Range(round * 30 + 1 - seconds.Count, seconds.Count), seconds);
            Assert.InRange(CountReservedBytes(), 0, BytesMax / 4 + BytesMax / 32);
        }
    }

    [Fact]
    public void A_failure_in_the_middle_of_a_move_loses_and_duplicates_nothing()
    {
        using var store = Open();
        using var other = SqliteDatabase.Open(StorePath);
        Add(store, 100, new("pay", 1), new("mailer", 100));
        other.Execute("CREATE TRIGGER fail BEFORE DELETE ON sections BEGIN SELECT RAISE(FAIL, 'disk'); END");

        Add(store, 1, new Lines("mailer", 300));
        Assert.NotNull(store.Maintenance.Note);
        other.Execute("DROP TRIGGER fail");
        Add(store, 100, new Lines("mailer", 100));

        Assert.Equal(Enumerable.Range(1, 100), ReadSeconds(store, "job=\"pay\""));
    }

    [Fact]
    public void Reserved_lines_outlive_neither_the_age_of_a_copy_nor_30_days()
    {
        using var store = Open();
        Add(store, 10, new Lines("pay", 1));
        Add(store, 100, new Lines("mailer", 100));

        store.GetKeptFrom = () => Sent + 6 * Second;
        Assert.Equal(5, ReadSeconds(store, "job=\"pay\"").Count);
        _time.Advance(TimeSpan.FromDays(30));
        Add(store, 1, new Lines("mailer", 1));

        Assert.Empty(ReadSeconds(store, "job=\"pay\""));
    }

    [Fact]
    [Provokes("node.store_history_short")]
    public void A_note_names_the_service_that_lost_recent_lines_and_the_one_that_fills_the_store()
    {
        using var store = Open();
        Add(store, 100, new Lines("web", 40));
        Assert.Null(store.ShortHistory.FindNote(_time.GetUtcNow()));

        Add(store, 100, new Lines("mailer", 100));

        var note = store.ShortHistory.FindNote(_time.GetUtcNow())!;
        Assert.Equal(("node.store_history_short", "web", "mailer"), (note.Code, note.Subject, note["heaviest"]));
        Assert.Null(store.ShortHistory.FindNote(_time.GetUtcNow().AddHours(1)));
    }

    [Fact]
    public async Task Search_and_errors_say_how_far_back_each_service_reaches()
    {
        using var store = Open();
        Add(store, 200, new("pay", 1), new("mailer", 100, Text: "ERROR cannot send"));
        var search = new StoreSearch(store, Labels);
        await using var rig = await ClusterRig.StartAsync(store: search);
        string[] period = ["--since", "2023-11-14T22:15:00Z", "--until", "2023-11-14T22:17:00Z"];

        await LogsAsync(rig, 0, ["job=pay", "--limit", "500", .. period]);
        Assert.Contains("pay to 2023-11-14 22:13:21", $"{Errors}");
        Errors.GetStringBuilder().Clear();
        Output.GetStringBuilder().Clear();
        await InvokeAsync([ErrorsCommand.Create()], ["errors", .. period, "--addr", Address(rig)]);

        Assert.Contains("pay to 2023-11-14 22:13:21", $"{Errors}");
        Assert.Contains("cannot send", $"{Output}");
        Assert.DoesNotMatch(@"\bnew\b", $"{Output}");
        var counts = await rig.GetAsync("/api/v1/logs/counts");
        Assert.Equal(1, counts.GetProperty("searched").GetProperty("history").GetArrayLength());
        var all = new LineQuery(LogFilter.ParseSearch(""), 0, long.MaxValue);
        Assert.Empty(search.FindHistory(all with { Tenant = "other" })!.Services);
        Assert.Null(search.FindHistory(all with { From = Sent + 190 * Second }));
    }

    private LogStore Open(int streamsMax = 1000) =>
        new(StorePath, Labels, new StoreLimits(BytesMax) { StreamsMax = streamsMax }, _time);

    private long CountReservedBytes()
    {
        using var database = SqliteDatabase.Open(StorePath);
        return database.Number("SELECT COALESCE(SUM(bytes), 0) FROM blocks WHERE is_reserved");
    }

    private void Add(LogStore store, int pushes, params Lines[] streams)
    {
        for (; pushes > 0; pushes--)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            var json = $$"""{"streams":[{{string.Join(',', streams.Select(Write))}}]}""";
            store.Add(Tenant, new PushDecoder(Labels).DecodeJson(Encoding.UTF8.GetBytes(json)));
            store.Maintenance.Run();
        }
    }

    private string Write(Lines lines)
    {
        var values = string.Join(',', Enumerable.Range(0, lines.Count).Select(i =>
            $"[\"{UnixNanoseconds.Of(_time.GetUtcNow()) + i}\",\"{lines.Text} {_random.GetHexString(280, true)}\"]"));
        return $$"""{"stream":{"job":"{{lines.Job}}","file":"{{lines.File}}"},"values":[{{values}}]}""";
    }

    /// <summary>The second of each line, ascending. Fails if a line is there twice.</summary>
    private List<int> ReadSeconds(LogStore store, string matcher)
    {
        var found = new List<FoundEntry>();
        var query = new EntryQuery((LogQuery)LogQlParser.Parse($"{{{matcher}}}"), 0, long.MaxValue);
        new StoreReader(store, Labels).Read(Tenant, query, found.Add, default);
        Assert.Distinct(found.Select(entry => entry.Line));
        return [.. found.Select(entry => (int)((entry.Timestamp - Sent) / Second)).Order()];
    }

    private sealed record Lines(string Job, int Count, string File = "log", string Text = "INFO");
}
