using System.Reflection;
using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>The store keeps a bounded number of streams in memory, and reads the others from its blocks.</summary>
[Trait("Kind", "Slow")]
public sealed class StoreMemoryTests : StoreTrial
{
    private static readonly LineQuery All = new(LogFilter.All, 0, long.MaxValue);

    private int _pushes;

    private StoreSearch Search => new(Store, Model.Labels);

    [Fact]
    public void Ten_times_the_history_of_the_same_streams_takes_at_most_a_fifth_more_memory()
    {
        AddBlocks(3, _ => Enumerable.Range(0, 500));
        var before = MeasureMemory();

        AddBlocks(27, _ => Enumerable.Range(0, 500));

        Assert.InRange(MeasureMemory(), 1, before * 1.2);
    }

    [Fact]
    public void Short_lived_streams_stay_within_the_budget_and_in_every_answer_also_after_a_restart()
    {
        Limits = Limits with { StreamsMax = 200 };
        AddBlocks(40, push => Enumerable.Range(push * 100, 100));

        for (var start = 0; start < 2; start++, Close())
        {
            Assert.Equal(4000, new StoredStreams(Store).List("t").Count());
            Assert.Equal(["pod 7"], Find("pod=p7"));
            Assert.InRange(MeasureMemory(), 1, 2 * Limits.LabelCacheBytes);
        }
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(10_000, false)]
    public void Garbage_is_collected_early_only_once_labels_have_overflowed_the_cache(int streamsMax, bool isPaced)
    {
        Limits = Limits with { StreamsMax = streamsMax };
        AddBlocks(2, push => Enumerable.Range(push * 500, 500));
        Assert.IsType<GarbagePace>(Store.Catalog.Labels.Overflowed?.Target);
        var looks = 0;
        Store.Catalog.Labels.Overflowed = () => looks++;

        Assert.Equal(["pod 7"], Find("pod=p7"));

        Assert.Equal(isPaced, looks > 0);
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(8, false)]
    public void A_service_is_listed_after_newer_streams_have_filled_the_budget_or_the_list_says_it_is_incomplete(
        int streamsMax, bool isComplete)
    {
        Limits = Limits with { StreamsMax = streamsMax };
        AddBlocks(1, _ => Enumerable.Range(0, 10));

        AddBlocks(3, push => Enumerable.Range(push * 100, 100).Select(pod => pod * 10));

        var sample = new StoredStreams(Store).SampleServices(0);
        Assert.Equal(isComplete, sample.IsComplete);
        Assert.Equal(isComplete, sample.Streams.DistinctBy(stream => stream.Service).Count() == 10);
    }

    [Fact]
    public void Labels_that_are_damaged_after_the_start_are_reported_by_the_answers_that_need_them()
    {
        AddBlocks(2, push => Enumerable.Range(push * 500, 500));
        var warnings = new List<string>();

        Execute($"UPDATE sections SET body = substr(body, 1, 20) WHERE id = {Blocks[0].Id * 8 + (int)Section.Labels}");

        Assert.Throws<StoreDamageException>(() => Find("pod=p7"));
        Assert.Throws<StoreDamageException>(() => Search.VisitErrors(All, _ => { }, default));
        _ = new StoredStreams(Store).List("t", warn: warnings.Add).Count();
        Assert.Single(warnings);
        Assert.Equal(["node.store_damaged"], Notes);
    }

    [Theory]
    [InlineData((int)Section.Lines)]
    [InlineData((int)Section.QuietStreams)] // as in a block of 0.10.0
    public void A_quiet_stream_is_read_from_its_copy_or_without_one_from_the_lines(int missing)
    {
        AddBlocks(3, _ => Enumerable.Range(0, 300));
        Execute($"DELETE FROM sections WHERE id % 8 = {missing}");

        var lines = Find("pod=p1");

        Assert.Equal(["pod 1", "pod 1", "pod 1"], lines);
        Assert.Empty(Notes);
        Assert.False(Store.Maintenance.TryStep());
    }

    /// <summary>Estimates the bytes of all objects that one refers to, with 8 for each field.</summary>
    private static long Measure(object? root, HashSet<object> seen)
    {
        if (root is null or Delegate or LabelSets or TimeProvider or Pointer) return 0;
        var type = root.GetType();
        if (type.IsPrimitive || type.IsEnum || !seen.Add(root)) return 0;
        if (root is string text) return 2 * text.Length;
        if (root is byte[] bytes) return bytes.Length;
        if (root is Array items) return items.Cast<object?>().Sum(item => 8 + Measure(item, seen));
        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return fields.Sum(field => 8 + Measure(field.GetValue(root), seen));
    }

    private long MeasureMemory()
    {
        Search.Count(All, new LineCounts(0, long.MaxValue, 1), default);
        return Measure(Store, new HashSet<object>(ReferenceEqualityComparer.Instance));
    }

    private List<string> Find(string filter)
    {
        var lines = new NearestLines(10, isForward: false);
        Search.Find(All with { Filter = LogFilter.ParseSearch(filter) }, lines, default);
        return [.. lines.Lines.Select(line => line.Text)];
    }

    /// <summary>Each push becomes a block, with one line for each pod. The pods belong to ten services.</summary>
    private void AddBlocks(int count, Func<int, IEnumerable<int>> listPods)
    {
        Limits = Limits with { BlockBytes = 1 };
        for (; count > 0; count--, _pushes++)
        {
            var time = StoreModel.Start + _pushes * StoreModel.Second;
            var streams = listPods(_pushes).Select(pod =>
                $$"""{"stream":{"app":"s{{pod % 10}}","pod":"p{{pod}}"},"values":[["{{time}}","pod {{pod}}"]]}""");
            var json = $$"""{"streams":[{{string.Join(',', streams)}}]}""";
            Store.Add("t", new PushDecoder(Model.Labels).DecodeJson(Encoding.UTF8.GetBytes(json)));
            Store.Maintenance.Run();
        }
    }
}
