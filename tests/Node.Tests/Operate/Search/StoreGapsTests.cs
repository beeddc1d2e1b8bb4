using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Search;
using Weir.Protocol.Time;

namespace Weir.Node.Tests.Operate.Search;

public sealed class StoreGapsTests : SearchTrial
{
    private const long Hour = 3600 * Second;

    /// <summary>Each run takes an hour. A store that is not idle gets a line at its start and its end.</summary>
    [Theory]
    [InlineData("copy copy copy", "..0")]
    [InlineData("none copy", "..1")]
    [InlineData("copy none none copy copy", "..0 1..3")]
    [InlineData("store none copy", "..0 1..2")]
    [InlineData("store none store", "1..2")]
    [InlineData("store idle copy", "..0 1..2")]
    [InlineData("store copy", "..0")]
    [InlineData("store store", "")]
    public void The_runs_that_stored_nothing_are_gaps(string runs, string expected)
    {
        StoreGaps? gaps = null;
        foreach (var (hour, run) in runs.Split(' ').Index())
        {
            using var store = run == "none" ? null : new LogStore(Path.Combine(Folder.FullName, "store.db"), Labels);
            gaps = new StoreGaps(Folder.FullName, store, run == "copy", UnixNanoseconds.ToTime(Sent + hour * Hour));
            if (run is "copy" or "store")
                Push(store!, """{"job":"a"}""", (hour * 3600, "a"), (hour * 3600 + 3599, "b"));
        }

        static string Format(long time) => time == 0 ? "" : $"{Math.Round((double)(time - Sent) / Hour)}";
        var listed = gaps!.List(0, long.MaxValue).Select(gap => $"{Format(gap.From)}..{Format(gap.To)}");
        Assert.Equal(expected, string.Join(' ', listed));
        Assert.Empty(gaps.List(Sent + 3 * Hour, long.MaxValue));
        Assert.Empty(gaps.List(Sent - Hour, Sent - 2 * Hour)); // the whole period has expired
    }

    [Fact]
    public void A_copy_that_began_with_the_node_lacks_nothing_also_after_a_restart()
    {
        foreach (var isFirstRun in new[] { true, false })
        {
            using var store = new LogStore(Path.Combine(Folder.FullName, "store.db"), Labels);

            var gaps = new StoreGaps(Folder.FullName, store, isCopy: true, UnixNanoseconds.ToTime(Sent), isFirstRun);

            Assert.Empty(gaps.List(0, long.MaxValue));
        }
    }

    [Fact]
    public void Over_their_limit_gaps_are_joined_and_none_is_forgotten()
    {
        var gaps = new StoreGaps(Folder.FullName, OpenStore(), isCopy: true, UnixNanoseconds.ToTime(Sent));
        var times = Enumerable.Range(1, 100).Select(hour => Sent + hour * Hour).ToList();

        times.ForEach(time => gaps.Add(time, time + 1));

        Assert.Equal(StoreGaps.GapsMax, gaps.List(0, long.MaxValue).Count);
        Assert.All(times, time => Assert.Single(gaps.List(time, time + 1)));
    }

    [Theory]
    [InlineData(0, false, 1)]
    [InlineData(0, true, 0)]
    [InlineData(Sent - Hour, true, 1)]
    public void An_answer_names_a_gap_but_not_the_start_of_the_endpoint(long from, bool isEndpoint, int count)
    {
        var notes = new HistoryNotes(hasStart: true, UnixNanoseconds.ToTime(Sent));

        notes.Add("a", new SearchPart(IsDone: true, Feed: new(isEndpoint, false, false), Gaps: [new(from, Sent)]));

        Assert.Equal(count, notes.List().Count(note => note.Contains("2023-11-14 22:13:20")));
    }
}
