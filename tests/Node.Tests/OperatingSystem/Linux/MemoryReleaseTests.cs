using System.Buffers;
using System.Runtime.CompilerServices;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class MemoryReleaseTests
{
    [Theory]
    [InlineData("10", 2_000, 5)] // a start, and a node at rest
    [InlineData("10 130", 2_000, 5_000)] // a backlog at the start
    [InlineData("10", 2_000, 200, 200, 200, 200, 200, 200, 200, 200, 200, 200, 200, 200)]
    [InlineData("10", 2_000, 900, 0, 0, 0, 900, 0, 0, 0, 900, 0, 0, 0, 900, 0)] // a scrape a minute
    [InlineData("10", 2_000, 900, 0, 0, 0, 0, 0, 900, 0, 0, 0, 0, 0, 900)] // a scrape every 90 s
    [InlineData("10 130", 2_000, 900, 0, 0, 0, 0, 0, 0, 0, 900)] // a scrape every two minutes
    [InlineData("10 160", 2_000, 200, 200, 9_000, 200, 200, 200, 200, 200, 200, 200, 200)]
    public void Memory_goes_back_after_the_start_and_after_a_burst(string seconds, params int[] work)
    {
        var time = new ManualTime();
        var node = new ScriptedNode(time, work);

        Run(node, time);

        Assert.Equal(seconds, string.Join(' ', node.Released));
    }

    [Theory]
    [InlineData("10", 0, 9_000, 0, 0, 0, 0, 4_000, 4_000, 4_000, 4_000, 4_000, 4_000, 4_000, 4_000, 4_000, 4_000)]
    [InlineData("10 235", 0, 9_000, 0, 0, 0, 0, 0, 0, 4_000)]
    [InlineData("10 205", 0, 120, 0, 0, 0, 0, 40)] // the resumed work alone would be no burst
    public void Work_that_resumes_postpones_the_release_until_the_node_is_calm_again(string seconds, params int[] work)
    {
        var time = new ManualTime();
        var node = new ScriptedNode(time, work);

        Run(node, time, until: 250);

        Assert.Equal(seconds, string.Join(' ', node.Released));
    }

    [Fact]
    public void Its_own_collections_do_not_postpone_the_release()
    {
        var time = new ManualTime();
        var node = new ScriptedNode(time, [0, 200]) { CollectionMilliseconds = 100 };

        Run(node, time);

        Assert.Equal([10, 130], node.Released);
    }

    [Theory]
    [InlineData(2, "0 2")]
    [InlineData(30, "0")]
    public void Code_of_the_start_goes_back_at_the_first_delivery_unless_that_is_late(int deliveredAt, string seconds)
    {
        var time = new ManualTime();
        var node = new ScriptedNode(time, [0]);

        Run(node, time, deliveredAt);

        Assert.Equal(seconds, string.Join(' ', node.PagesReleased));
        Assert.Equal([10], node.Released);
    }

    [Fact]
    public void No_timer_runs_at_rest()
    {
        var time = new ManualTime();

        Run(new ScriptedNode(time, [0]), time);

        Assert.Null(time.NextDue);
    }

    [Fact]
    public void Buffers_that_the_shared_pool_keeps_are_let_go()
    {
        var buffers = FillPool();

        MemoryRelease.EmptyPool();
        GC.Collect();

        // Other tests may have rented some meanwhile.
        Assert.InRange(buffers.Count(buffer => buffer.IsAlive), 0, buffers.Length / 2);
    }

    private static void Run(ScriptedNode node, ManualTime time, int deliveredAt = 1, int until = 200) =>
        new Schedule(1).Run(time, TimeSpan.FromHours(1), () => Task.WhenAny(
            node.RunAsync(Task.Delay(TimeSpan.FromSeconds(deliveredAt), time), default),
            Task.Delay(TimeSpan.FromSeconds(until), time)));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference[] FillPool()
    {
        var buffers = Enumerable.Range(0, 16).Select(_ => ArrayPool<byte>.Shared.Rent(2 << 20)).ToArray();
        foreach (var buffer in buffers) ArrayPool<byte>.Shared.Return(buffer);
        return Array.ConvertAll(buffers, buffer => new WeakReference(buffer));
    }

    /// <param name="work">Milliseconds of the processor: before the loop begins, then in each period.</param>
    private sealed class ScriptedNode(ManualTime time, int[] work) : MemoryRelease(time)
    {
        private readonly Func<int> _seconds = () => (int)time.GetElapsedTime(ManualTime.FirstTimestamp).TotalSeconds;
        private int _collections;

        public int CollectionMilliseconds { get; init; }

        public List<int> Released { get; } = [];

        public List<int> PagesReleased { get; } = [];

        protected override TimeSpan ProcessorTime => TimeSpan.FromMilliseconds(
            work.Take(1 + Math.Max(0, _seconds() - 10) / 15).Sum() + _collections * CollectionMilliseconds);

        protected override void AgeBuffers() => _collections++;

        protected override void Release() => Released.Add(_seconds());

        protected override void ReleasePages() => PagesReleased.Add(_seconds());

        protected override Task WaitForCollectionAsync() => new TaskCompletionSource().Task;
    }
}
