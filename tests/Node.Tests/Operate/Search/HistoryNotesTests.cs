using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Search;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Search;

public sealed class HistoryNotesTests : SearchTrial
{
    private const long Day = 24 * 3600 * Second;

    /// <summary>The copy keeps three days, and has a line that is a day old. An older one may have expired.
    /// </summary>
    [Theory]
    [InlineData("deleted", "invoice", 45, 30, "before 2023-11-12 22:13")]
    [InlineData("deleted", "invoice", 7, 0, "before 2023-11-12 22:13")]
    [InlineData("hidden", "invoice", 7, 0, "before 2023-11-12 22:13")]
    [InlineData("deleted", "nothing", null, 0, "before 2023-11-12 22:13")]
    [InlineData("deleted", "invoice", 3, 2, "newer")]
    [InlineData("deleted", "invoice", null, 0, "^$")]
    [InlineData("deleted", "nothing", 2, 0, "^$")]
    [InlineData("deleted", "nothing", 4, 0, "^$")]
    [InlineData("none", "nothing", null, 0, "^$")]
    [InlineData("none", "invoice", 7, 0, "^$")]
    [InlineData("none", "invoice", 45, 30, "newer")]
    public async Task An_answer_says_what_is_not_covered(
        string oldLine, string word, int? sinceDays, int untilDays, string note)
    {
        var time = new ManualTime(UnixNanoseconds.ToTime(Sent + Day));
        var store = OpenStore();
        store.GetKeptFrom = () => Sent - 2 * Day;
        if (oldLine != "none") Push(store, """{"job":"shop"}""", (-4 * 24 * 3600, "old"));
        if (oldLine == "deleted") store.Maintenance.Expire(store.GetKeptFrom());
        store.Maintenance.Run();
        Push(store, """{"job":"shop"}""", (0, "invoice"));
        await using var rig = await ClusterRig.StartAsync();
        var search = new NodeSearch(rig.Spool, rig.Delivery, new StoreSearch(store, Labels), isCopy: true, time)
        {
            GetCopyAge = () => TimeSpan.FromDays(3),
        };
        var query = new LineQuery(
            LogFilter.ParseSearch(word), Sent + (1 - sinceDays) * Day ?? 0, Sent + (1 - untilDays) * Day);
        var notes = new HistoryNotes(hasStart: query.From > 0, time.GetUtcNow());

        var part = await search.FindAsync(query, new SearchLines { Limit = 9 }, default);
        notes.Add("a", search.AddCoverage(part, query));

        Assert.Matches(note, string.Concat(notes.List()));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    public void Notes_refer_to_the_endpoint_unless_the_store_is_the_endpoint(bool isEndpoint, int referring)
    {
        var notes = new HistoryNotes(hasStart: true, UnixNanoseconds.ToTime(Sent));
        var feed = new StoreFeed(isEndpoint, IsIdle: false, IsBypassed: false);

        notes.Add("a", new SearchPart(IsDone: true, Feed: feed, ExpiresAfterSeconds: 60, Gaps: [new(1, 2)]));

        Assert.Equal(2, notes.List().Count);
        Assert.Equal(referring, notes.List().Count(note => note.Contains("endpoint", StringComparison.Ordinal)));
    }
}
