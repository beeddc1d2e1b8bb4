using Weir.Routing.Foundation.Memory;
using Weir.Support;

namespace Weir.Routing.Tests.Foundation.Memory;

public sealed class SourceMemoryTests
{
    private readonly SourceMemory _budget = new(heapBytes: 4000);
    private readonly ManualTime _time = new();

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
        Assert.Equal([110, 500], [Exhaust("a", isOptional: true), Exhaust("a")]);

    [Fact]
    public async Task A_waiting_reader_is_not_overtaken_and_gets_memory_that_another_component_releases()
    {
        var (other, waiter) = (Create("b"), Create("a"));
        Assert.True(other.TryResize(500) && Create("a").TryResize(100));

        var waiting = waiter.ReserveAsync(300, isOptional: false, _time, default);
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
        var large = Create("a").ReserveAsync(300, isOptional: false, _time, stop.Token);
        var small = Create("a").ReserveAsync(50, isOptional: false, _time, default);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        await small.WaitAsync(Signals.Patience);
        Assert.Equal(450, _budget.Bytes);
    }

    [Fact]
    public async Task Readers_stop_waiting_for_optional_memory_only_while_their_component_is_stalled()
    {
        var (blocked, reader) = (Create("a"), Create("a"));
        Assert.True(blocked.TryResize(100, isOptional: true));

        var waiting = ReserveAsync();
        _time.Advance(TimeSpan.FromSeconds(1));
        await waiting.WaitAsync(Signals.Patience);
        Assert.True(ReserveAsync().IsCompleted);
        Assert.Equal(0, reader.Bytes);

        blocked.Release();
        Assert.True(blocked.TryResize(100, isOptional: true));
        Assert.False(ReserveAsync().IsCompleted);

        Task ReserveAsync() => reader.ReserveAsync(100, isOptional: true, _time, default);
    }

    private MemoryReservation Create(string component) => new(_budget.GetAccount(component));

    private long Exhaust(string component, bool isOptional = false)
    {
        for (var i = 0; i < 1000; i++) Create(component).TryResize(10, isOptional);
        return _budget.GetAccount(component).Bytes;
    }
}
