using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Whatever happens to its files, the store opens and accepts pushes, no answer has a wrong line, and an
/// answer that lacks lines says so. <c>WEIR_DAMAGE_SEEDS</c> sets the number of trials of each kind.</summary>
[Trait("Kind", "Slow")]
public sealed class StoreDamageTests : StoreTrial
{
    private const int PageBytes = 4096;

    private static readonly int Seeds =
        int.TryParse(Environment.GetEnvironmentVariable("WEIR_DAMAGE_SEEDS"), out var seeds) ? seeds : 8;

    public enum Damage { ZeroedPages, RandomPages, ZeroedSectors, Truncation, OlderLog, NewerLog }

    [Theory]
    [InlineData(Damage.ZeroedPages)]
    [InlineData(Damage.RandomPages)]
    [InlineData(Damage.ZeroedSectors)]
    [InlineData(Damage.Truncation)]
    [InlineData(Damage.OlderLog)]
    [InlineData(Damage.NewerLog)]
    public void A_damaged_store_accepts_pushes_and_its_answers_are_right_or_partial(Damage damage)
    {
        var moments = RecordMoments();
        var lines = Model.Lines.ToList();
        var limits = Limits;
        for (var seed = 1; seed <= Seeds; seed++)
        {
            // Without room in memory, each query reads the labels of blocks from the file.
            Limits = seed % 2 == 0 ? limits : limits with { StreamsMax = 1 };
            var random = new Random(seed);
            var moment = Apply(damage, moments, random);
            Model.Lines.Clear();
            Model.Lines.AddRange(lines.Take(moment.Lines));

            var failure = Record.Exception(() => UseStore(random));

            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    [Fact]
    public void Pushes_that_another_program_has_put_into_an_unused_store_are_no_damage()
    {
        Assert.True(Store.IsEmpty);
        Close();
        var push = new PushDecoder(Model.Labels).DecodeProtobuf(StorePushTests.Protobuf("""{app="a"}""", "imported"));
        Execute("INSERT INTO streams VALUES(1, 't', '{app=\"a\"}')");
        Execute("INSERT INTO occurrences VALUES(1, 7)");
        Execute($"INSERT INTO pushes VALUES(7, 't', {push.Oldest}, {push.Newest}, {push.Body.Length}, "
            + $"{push.Unpacked}, 1, x'{Convert.ToHexString(push.Body.Span)}')");

        Store.Add("t", push);
        Close();

        Assert.Empty(Notes);
        Assert.Equal(2 * push.Body.Length, Store.Catalog.Bytes);
    }

    private static byte[] DamagePages(byte[] file, int bytes, Random random, bool isRandom)
    {
        var damaged = file.ToArray();
        for (var count = random.Next(1, 4); count > 0; count--)
        {
            // The first pages are the roots of the tables.
            var end = random.Next(3) == 0 ? 16 * PageBytes : file.Length;
            var range = damaged.AsSpan(random.Next(end / bytes) * bytes, bytes);
            if (isRandom) random.NextBytes(range);
            else range.Clear();
        }

        return damaged;
    }

    /// <summary>Each moment has a log with the pushes and merges since the previous one.</summary>
    private List<Moment> RecordMoments()
    {
        var random = new Random(1);
        var moments = new List<Moment>();
        Push(40);
        for (var i = 0; i < 8; i++)
        {
            Store.Catalog.UseFile(file => file.Checkpoint());
            Push(random.Next(1, 12));
            for (var steps = random.Next(4); steps > 0; steps--) Store.Maintenance.TryStep();
            var file = File.ReadAllBytes(StorePath);
            // The rest is the reserve.
            var length = (Array.FindLastIndex(file, value => value != 0) / PageBytes + 1) * PageBytes;
            moments.Add(new Moment(file[..length], File.ReadAllBytes(StorePath + "-wal"), Model.Lines.Count));
        }

        return moments;
    }

    /// <returns>The moment whose lines the files should have.</returns>
    private Moment Apply(Damage damage, List<Moment> moments, Random random)
    {
        Close();
        Array.ForEach(Directory.GetFiles(Folder), File.Delete);
        var earlier = random.Next(moments.Count - 1);
        var later = random.Next(earlier + 1, moments.Count);
        // A file alone has the lines of the previous moment.
        var checkpointed = moments[later - 1] with { File = moments[later].File, Log = [] };
        var intact = random.Next(2) == 0 ? moments[later] : checkpointed;
        var damaged = damage switch
        {
            Damage.ZeroedPages => intact with { File = DamagePages(intact.File, PageBytes, random, isRandom: false) },
            Damage.RandomPages => intact with { File = DamagePages(intact.File, PageBytes, random, isRandom: true) },
            Damage.ZeroedSectors => intact with { File = DamagePages(intact.File, 512, random, isRandom: false) },
            Damage.Truncation => intact with { File = intact.File[..random.Next(intact.File.Length)] },
            Damage.OlderLog => checkpointed with { Log = moments[earlier].Log },
            _ => moments[later] with { File = moments[earlier].File },
        };
        File.WriteAllBytes(StorePath, damaged.File);
        File.WriteAllBytes(StorePath + "-wal", damaged.Log);
        return damaged;
    }

    private void UseStore(Random random)
    {
        CheckAnswers(random);
        Push(10);
        for (var steps = random.Next(12); steps > 0; steps--) Store.Maintenance.TryStep();
        if (random.Next(2) == 0) Kill();
        CheckAnswers(random);
        Push(10);
        Store.Maintenance.Run();
        CheckAnswers(random);
        Assert.False(Store.Recovery.Loss.IsRecovering);
        if (Model.ListMissing(Store).Count > 0) Assert.NotEmpty(Notes);
    }

    private void CheckAnswers(Random random)
    {
        Model.ListMissing(Store);
        for (var i = 0; i < 6; i++)
        {
            var picked = Model.Lines[random.Next(Model.Lines.Count)];
            var from = i < 2 ? 0 : picked.Time;
            var to = i < 4 ? long.MaxValue : picked.Time + 1;
            var app = picked.Stream.Split('/')[0];
            var expected = Model.Lines.FindAll(line => line.Tenant == picked.Tenant && line.Time >= from
                && line.Time < to && line.Stream.Split('/')[0] == app);
            CheckLogQl(picked.Tenant, app, from, to, expected);
            CheckSearch(new LineQuery(LogFilter.ParseSearch($"app={app}"), from, to, picked.Tenant), expected);
        }
    }

    private void CheckLogQl(string tenant, string app, long from, long to, List<StoreModel.Line> expected)
    {
        var isPartial = false;
        var found = new List<(long, string)>();
        var selector = (LogQuery)LogQlParser.Parse($$"""{app="{{app}}"}""");
        var query = new EntryQuery(selector, from, to) { Warn = _ => isPartial = true };

        new StoreReader(Store, Model.Labels)
            .Read(tenant, query, entry => found.Add((entry.Timestamp, entry.Line)), default);

        Assert.Empty(found.Except(expected.Select(line => (line.Time, line.Text))));
        if (!isPartial) Assert.Equal(expected.Count, found.Count);
    }

    private void CheckSearch(LineQuery query, List<StoreModel.Line> expected)
    {
        var search = new StoreSearch(Store, Model.Labels);
        var counts = new LineCounts(0, long.MaxValue, 1);
        var errors = 0;

        var counting = Record.Exception(() => search.Count(query, counts, default));
        var grouping = Record.Exception(
            () => search.VisitErrors(query with { ErrorDetail = ErrorDetail.Times }, _ => errors++, default));

        Check(expected.Count, Enum.GetValues<LineLevel>().Sum(level => counts.Of(level)[0]), counting);
        // The lines of a stack trace whose first line is lost can become an error of their own.
        if (grouping is null) Assert.True(errors >= expected.Count(line => line.Text.Contains("ERROR")));
        else Assert.IsType<StoreDamageException>(grouping);

        static void Check(long expected, long counted, Exception? failure)
        {
            if (failure is not null) Assert.IsType<StoreDamageException>(failure);
            Assert.InRange(counted, failure is null ? expected : 0, expected);
        }
    }

    /// <param name="Lines">How many of the model's lines it has.</param>
    private sealed record Moment(byte[] File, byte[] Log, int Lines);
}
