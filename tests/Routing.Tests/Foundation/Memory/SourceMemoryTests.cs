using Weir.Routing.Foundation.Memory;
using Weir.Support;

namespace Weir.Routing.Tests.Foundation.Memory;

public sealed class SourceMemoryTests
{
    private readonly SourceMemory _budget = new(heapBytes: 4000);

    [Theory]
    [InlineData(96, 24)]
    [InlineData(384, 96)]
    [InlineData(64_000, 128)]
    public void The_budget_follows_the_heap_limit(long heapMiB, long budgetMiB) =>
        Assert.Equal(budgetMiB << 20, new SourceMemory(heapMiB << 20).BytesMax);

    [Fact]
    public void Each_blocked_component_leaves_room_for_the_next()
    {
        Assert.Equal([500, 250, 120], [Exhaust("a"), Exhaust("b"), Exhaust("c")]);
        Assert.True(Create("d").TryResize(5000));
        Assert.Equal(60, Exhaust("e"));
    }

    [Fact]
    public void Optional_reservations_leave_room_for_required_ones() =>
        Assert.Equal([200, 500], [Exhaust("a", isOptional: true), Exhaust("a")]);

    [Fact]
    public async Task A_waiting_reader_is_not_overtaken_and_gets_memory_that_another_component_releases()
    {
        var (other, waiter) = (Create("b"), Create("a"));
        Assert.True(other.TryResize(500) && Create("a").TryResize(100));

        var waiting = waiter.ReserveAsync(300, default);
        Assert.Equal(0, waiter.Bytes);
        Assert.False(Create("a").TryResize(1));
        other.Release();

        await waiting.WaitAsync(Signals.Patience);
        Assert.Equal(400, _budget.Bytes);
    }

    [Fact]
    public async Task A_cancelled_wait_reserves_nothing_and_lets_the_next_one_in()
    {
        using var stop = new CancellationTokenSource();
        Assert.True(Create("a").TryResize(400));
        var (large, small) = (Create("a").ReserveAsync(300, stop.Token), Create("a").ReserveAsync(50, default));

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        await small.WaitAsync(Signals.Patience);
        Assert.Equal(450, _budget.Bytes);
    }

    private MemoryReservation Create(string component) => new(_budget.GetAccount(component));

    private long Exhaust(string component, bool isOptional = false)
    {
        for (var i = 0; i < 1000; i++) Create(component).TryResize(10, isOptional);
        return _budget.GetAccount(component).Bytes;
    }
}
