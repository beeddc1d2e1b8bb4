using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Blocks and summaries only save work and space: every answer is that of a plain scan.</summary>
[Trait("Kind", "Slow")]
public sealed class StoreBlockTests : StoreTrial
{
    private static readonly LineQuery All = new(LogFilter.All, 0, long.MaxValue);

    private StoreSearch Search => new(Store, Model.Labels);

    [Theory]
    [InlineData(1, 1 << 30)]
    [InlineData(2, 300 << 10)]
    [InlineData(3, 200 << 10)]
    [InlineData(4, 300 << 10, 4)]
    public void Answers_are_those_of_a_plain_scan_across_merges_evictions_and_kills(
        int seed, int bytesMax, int streamsMax = 100)
    {
        var random = new Random(seed);
        Model = new StoreModel(seed);
        Limits = Limits with { BytesMax = bytesMax, StreamsMax = streamsMax };

        for (var round = 0; round < 8; round++)
        {
            Push(random.Next(50, 120));
            for (var steps = random.Next(30); steps > 0; steps--) Store.Maintenance.TryStep();
            if (random.Next(2) == 0) Kill();

            Model.AcceptEviction(Store);
            Assert.Equal(0, Model.Compare(Store, queries: 6));
        }

        Assert.Equal(bytesMax < 1 << 20, Blocks.Exists(block => block.IsReserved));
        Assert.Equal(bytesMax < 1 << 20, Store.Catalog.EvictedUntil > 0);
    }

    [Fact]
    [Needs(Need.Root)]
    public void On_a_full_disk_the_oldest_lines_make_room_and_answers_stay_right()
    {
        using var disk = new TinyDisk(mebibytes: 3);
        Folder = disk.Path;
        Push(100);
        disk.Fill();

        Push(1500);
        Store.Maintenance.Run();
        Close();

        var last = Model.Lines[^1];
        Model.AcceptEviction(Store);
        Assert.InRange(Model.Lines[0].Push, 2, 1400);
        Assert.Equal(last, Model.Lines[^1]);
        Assert.Equal(0, Model.Compare(Store, queries: 6));
        Close();
    }

    [Fact]
    public void A_query_sees_each_line_once_while_its_parts_are_merged_evicted_and_joined()
    {
        Push(400);
        Close();
        Limits = Limits with { BytesMax = 200 << 10 };
        var found = new List<string>();
        var query = new EntryQuery((LogQuery)LogQlParser.Parse("""{app="rare"}"""), 0, long.MaxValue);

        new StoreReader(Store, Model.Labels).Read("t", query, entry =>
        {
            found.Add(entry.Line);
            if (found.Count == 2) Store.Maintenance.Run();
        }, default);

        Assert.Contains(Blocks, block => block.IsReserved);
        Assert.Equal(Model.Lines.Where(line => line is { Tenant: "t", Stream: "rare" }).Select(x => x.Text), found);
    }

    [Theory]
    [InlineData((int)Section.Labels)]
    [InlineData((int)Section.Lines)]
    [Provokes("node.store_damaged")]
    public void A_damaged_block_loses_only_its_own_lines_and_answers_say_so(int section)
    {
        Fill();
        var block = Blocks[5];
        Close();

        Execute($"UPDATE sections SET body = substr(body, 1, 20) WHERE id = {block.Id * 8 + section}");
        Store.Maintenance.Run();

        Model.Lines.RemoveAll(
            line => line.Tenant == block.Tenant && line.Push >= block.FirstPush && line.Push <= block.LastPush);
        Assert.InRange(Model.Compare(Store, queries: 10), 1, int.MaxValue);
        Assert.Equal(["node.store_damaged"], Notes);
        Assert.Throws<StoreDamageException>(() => Search.Count(All, new LineCounts(0, long.MaxValue, 1), default));
        Search.Count(All with { From = block.Newest + 1 }, new LineCounts(0, long.MaxValue, 1), default);
        Store.Maintenance.Expire(block.Newest + 1);
        Store.Maintenance.Run();
        Assert.Empty(Notes);
    }

    [Fact]
    [Provokes("node.store_damaged_earlier")]
    public void A_damaged_push_is_still_reported_after_its_merge_and_a_restart()
    {
        Push(40);
        Execute("UPDATE pushes SET body = substr(body, 1, 50) WHERE id = 2");

        Store.Maintenance.Run();
        Close();

        Assert.Equal([2], Model.ListMissing(Store).Select(line => line.Push).Distinct());
        Assert.Equal(["node.store_damaged_earlier"], Notes);
    }

    [Fact]
    public async Task A_LogQL_answer_has_the_intact_lines_and_a_warning()
    {
        await using var server = await StoreServer.StartAsync();
        await server.PushAsync("""{"app":"a"}""", "first");
        await server.PushAsync("""{"app":"a"}""", "second");
        using (var file = SqliteDatabase.Open(server.StorePath))
            file.Execute("UPDATE pushes SET body = 0 WHERE id = 1");

        var answer = await server.GetAsync("/loki/api/v1/query", "", ("query", """{app="a"}"""));

        Assert.Matches("second.*\"warnings\"", answer.Text);
    }

    [Theory]
    [InlineData("UPDATE sections SET body = zeroblob(length(body)) WHERE id % 8 >= 2")]
    [InlineData("DELETE FROM sections WHERE id % 8 >= 2")]
    [InlineData("UPDATE blocks SET summary_version = 0")]
    public void A_damaged_or_outdated_summary_costs_no_line_and_is_rebuilt(string damage)
    {
        Fill();
        var before = Blocks;
        Close();
        Execute(damage);

        Search.Count(All, new LineCounts(0, long.MaxValue, 1), default);
        Assert.Equal(0, Model.Compare(Store, queries: 4));
        Assert.DoesNotContain(Blocks, block => block.HasSummary);
        Store.Maintenance.Run();

        Assert.Equal(0, Model.Compare(Store, queries: 4));
        Assert.Equal(before.Select(block => (block.Oldest, true)), Blocks.Select(x => (x.Oldest, x.HasSummary)));
    }

    [Fact]
    public void Counts_errors_and_an_absent_word_decode_no_block()
    {
        Fill();
        Execute($"DELETE FROM sections WHERE id % 8 = {(int)Section.Lines}");
        var counts = new LineCounts(0, 60 * StoreModel.Second, 1);
        var errors = 0;

        Search.Count(All, counts, default);
        Search.VisitErrors(All with { ErrorDetail = ErrorDetail.Times }, _ => errors++, default);
        Search.Find(All with { Filter = LogFilter.Parse("never ever written") }, new NearestLines(1, false), default);

        Assert.Equal(Model.Lines.Count, Enum.GetValues<LineLevel>().Sum(level => counts.Of(level)[0]));
        Assert.Equal(Model.Lines.Count(line => line.Text.Contains("ERROR")), errors);
        Assert.Empty(Notes);
    }

    [Fact]
    [Provokes("node.store_maintenance_failed")]
    public void A_merge_that_fails_halfway_changes_nothing_and_is_repeated()
    {
        Push(40);
        Execute("CREATE TRIGGER fail BEFORE INSERT ON sections BEGIN SELECT RAISE(FAIL, 'disk'); END");

        Store.Maintenance.Run();

        Assert.Equal(["node.store_maintenance_failed"], Notes);
        Model.Compare(Store, queries: 2);
        Execute("DROP TRIGGER fail");
        Clock.Advance(MaintenanceStep.DelayMin);
        Fill();
        Assert.Empty(Notes);
        Model.Compare(Store, queries: 2);
    }

    [Fact]
    public void A_lowered_limit_returns_the_space_and_then_nothing_is_left_to_do()
    {
        Limits = new StoreLimits(64 << 20);
        var random = new Random(1);
        for (var i = 0; i < 100; i++)
        {
            var body = StorePushTests.Protobuf("""{app="a"}""", random.GetHexString(200_000));
            Store.Add("t", new PushDecoder(Model.Labels).DecodeProtobuf(body));
        }

        Store.Maintenance.Run();
        Close();
        Assert.InRange(new FileInfo(StorePath).Length, 10 << 20, 20 << 20);
        Limits = new StoreLimits(3 << 20);

        Store.Maintenance.Run();

        Assert.InRange(Store.Catalog.Bytes, 1 << 20, 3 << 20);
        Assert.InRange(new FileInfo(StorePath).Length, 0, (3 + 5) << 20);
        Assert.False(Store.Maintenance.TryStep());
    }

    [Fact]
    public void An_expired_line_is_in_no_answer_although_its_block_is_still_stored()
    {
        Fill();
        var keptFrom = Model.Lines.Find(line => line is { Push: > 50, Stream: "rare" })!.Time;

        Store.GetKeptFrom = () => keptFrom;

        Assert.InRange(Model.Lines.RemoveAll(line => line.Time < keptFrom), 100, 1000);
        Model.Compare(Store, queries: 8);
        Assert.Equal(keptFrom, Search.Oldest);
    }

    [Fact]
    public void After_the_age_limit_was_raised_answers_say_what_had_expired()
    {
        Fill();
        var keptFrom = StoreModel.Start + 100 * StoreModel.Second;
        Store.GetKeptFrom = () => keptFrom;
        Store.Maintenance.Expire(keptFrom);
        Store.Maintenance.Run();
        Assert.Null(Search.FindHistory(All));

        Close();

        var history = Search.FindHistory(All)!;
        Assert.True(history.HasRoom);
        Assert.Equal(Model.ListMissing(Store).Max(line => line.Time) + 1, history.From);
    }

    [Fact]
    public void A_cancelled_search_has_all_lines_of_the_period_that_it_names()
    {
        Fill();
        using var late = new CancellationTokenSource();
        var query = All with { Progress = new SearchProgress() };
        var times = new List<long>();

        Assert.Throws<OperationCanceledException>(() => Search.Visit(query, (_, time, _, _, _) =>
        {
            times.Add(time);
            if (times.Count == 500) late.Cancel();
        }, late.Token));

        var edge = query.Progress.DescribeCovered()!["after ".Length..];
        bool IsCovered(long time) => string.CompareOrdinal(SearchProgress.Format(time - 1), edge) >= 0;
        Assert.InRange(times.Count(IsCovered), 200, 500);
        Assert.Equal(Model.Lines.Count(line => IsCovered(line.Time)), times.Count(IsCovered));
    }

    [Fact]
    public void The_stored_form_of_lines_does_not_change()
    {
        var json = """{"streams":[{"stream":{"a":"b"},"values":[["5","x"],["4","yz",{"k":"v"}]]}]}"""u8;
        using PooledBytes labels = new(), lines = new();
        using var codec = new SectionCodec();

        new BlockEncoder().Encode(PushDecoder.RequestOf(json, out _), 0, labels, lines);

        Assert.Equal("010A000000" + "077B613D2262227D0D04", Convert.ToHexString(codec.Pack(labels.Span).AsSpan(4)));
        Assert.Equal("020A01" + "0401000208" + "081A060A016B120176" + "0378797A0002", Convert.ToHexString(lines.Span));
    }

    [Fact]
    public void Malformed_sections_are_decoded_or_rejected()
    {
        var random = new Random(1);
        Push(5);
        using var reader = new PartReader(Store.Catalog);
        using PooledBytes labels = new(), lines = new(), request = new();
        new BlockEncoder().Encode(reader.ReadLines(Store.Catalog.List()[0], _ => true), 0, labels, lines);

        for (var i = 0; i < 3000; i++)
        {
            byte[][] sections = [labels.Span.ToArray(), lines.Span.ToArray()];
            sections[i % 2][random.Next(sections[i % 2].Length)] = (byte)random.Next(256);
            request.Clear();

            var failure = Record.Exception(() => BlockDecoder.Decode(sections[0], sections[1], null, request));

            Assert.True(failure is null or InvalidDataException, $"mutation {i}: {failure}");
        }
    }

    private void Fill()
    {
        Push(150);
        Store.Maintenance.Run();
    }
}
