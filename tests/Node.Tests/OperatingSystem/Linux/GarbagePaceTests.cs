using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class GarbagePaceTests
{
    [Theory]
    [InlineData(1, 2, "5 10 15")]
    [InlineData(1, 70, "7 14")]
    [InlineData(2, 2, "4 8 12 16")]
    [InlineData(0, 2, "")]
    [InlineData(12, 50, "5 10 15")] // a hundredth of the time
    [InlineData(8, 50, "", 4)] // the runtime comes first
    public void Garbage_goes_when_there_is_enough_and_that_is_cheap(
        int mebibytesASecond, int pauseMs, string seconds, int runtimeEvery = 100)
    {
        var time = new ManualTime();
        var heap = new ScriptedHeap(time, TimeSpan.FromMilliseconds(pauseMs));
        heap.Look();
        var collected = new List<int>();

        for (var second = 1; second <= 16; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            heap.Bytes += mebibytesASecond << 20;
            if (second % runtimeEvery == 0) heap.Collections++;
            var before = heap.Collections;
            heap.Look();
            if (heap.Collections > before) collected.Add(second);
        }

        Assert.Equal(seconds, string.Join(' ', collected));
    }

    [Theory]
    [InlineData(100, 2)]
    [InlineData(3, 20)]
    public void A_smaller_gap_factor_keeps_up_with_a_burst_of_garbage(int gapFactor, int collections)
    {
        var time = new ManualTime();
        var heap = new ScriptedHeap(time, TimeSpan.FromMilliseconds(10), gapFactor) { Collections = 0 };

        for (var step = 0; step < 20; step++)
        {
            time.Advance(TimeSpan.FromMilliseconds(60));
            heap.Bytes += 8 << 20;
            heap.Look();
        }

        Assert.Equal(collections, heap.Collections);
    }

    [Theory]
    [InlineData(0.6, 8, 0, 0)]
    [InlineData(0.8, 0, 0, 0)]
    [InlineData(0.8, 8, 0, 16)]
    [InlineData(0.8, 8, 1, 4)]
    public void A_nearly_full_heap_is_compacted_within_a_fifth_of_the_time(
        double load, int mebibytesASecond, int pauseSeconds, int compactions)
    {
        var time = new ManualTime();
        var heap = new ScriptedHeap(time, TimeSpan.FromSeconds(pauseSeconds)) { UsedPart = load };

        for (var second = 0; second < 16; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            heap.Bytes += mebibytesASecond << 20;
            heap.Look();
        }

        Assert.Equal(compactions, heap.Compactions);
    }

    private sealed class ScriptedHeap(ManualTime time, TimeSpan pause, int gapFactor = 100)
        : GarbagePace(time, gapFactor)
    {
        private readonly ManualTime _time = time;

        public double UsedPart { get; init; }

        public int Compactions { get; private set; }

        public int Collections { get; set; } = 1;

        public long Bytes { get; set; }

        protected override int Count => Collections;

        protected override long Allocated => Bytes;

        protected override TimeSpan LastPause => pause;

        protected override double Load => UsedPart;

        protected override void Compact()
        {
            Compactions++;
            _time.Advance(pause);
        }

        protected override void Collect() => Collections++;
    }
}
