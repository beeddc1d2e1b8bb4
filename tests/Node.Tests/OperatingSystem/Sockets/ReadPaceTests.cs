using Weir.Node.OperatingSystem.Sockets;
using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Sockets;

public sealed class ReadPaceTests
{
    private const int FullBytes = 32_000;

    private readonly ManualTime _time = new();
    private readonly ReadTick _tick;
    private readonly ReadPace _pace;

    public ReadPaceTests()
    {
        _tick = ReadTick.For(_time);
        _pace = new ReadPace(_tick, FullBytes);
    }

    [Theory]
    [InlineData(1, 250)]
    [InlineData(600, 250)]
    [InlineData(700, 125)]
    [InlineData(5_000, 31.25)]
    [InlineData(20_000, 7.8125)]
    [InlineData(21_000, 0)]
    [InlineData(FullBytes, 0)]
    public void The_pause_is_the_longest_in_which_the_socket_stays_half_empty(int bytesIn10Ms, double milliseconds)
    {
        var pauses = Enumerable.Range(0, 60).Select(_ => Read(_pace, 10, bytesIn10Ms).TotalMilliseconds).ToList();

        Assert.All(pauses[..4], pause => Assert.Equal(0, pause));
        Assert.All(pauses[4..], pause => Assert.Equal(milliseconds, pause));
    }

    [Fact]
    public void A_full_socket_ends_the_pauses_at_once_and_they_return_after_the_burst()
    {
        BeginPausing(_pace);

        Assert.Equal(TimeSpan.Zero, Read(_pace, 250, FullBytes));
        Assert.Equal(TimeSpan.Zero, Read(_pace, 100, 100)); // a hiccup of the sender
        Assert.Equal(ReadTick.Interval, Read(_pace, 200, 100));
    }

    [Fact]
    public void The_only_reader_stops_pausing_after_two_empty_ticks()
    {
        BeginPausing(_pace);

        Assert.Equal(ReadTick.Interval, Read(_pace, 250, 0));
        Assert.Equal(TimeSpan.Zero, Read(_pace, 250, 0));
    }

    [Fact]
    public void Beside_an_active_reader_a_silent_one_pauses_only_until_it_is_quiet()
    {
        var other = new ReadPace(_tick, FullBytes);
        BeginPausing(_pace);

        var ticks = 0;
        do Read(other, 250, 100);
        while (_pace.ChoosePause() > TimeSpan.Zero && ++ticks < 100);

        Assert.Equal(ReadPace.QuietTime, (ticks + 1) * ReadTick.Interval);
    }

    [Fact]
    public void An_answer_is_awaited_without_a_pause()
    {
        BeginPausing(_pace);

        _pace.ExpectAnswer();

        Assert.Equal(TimeSpan.Zero, Read(_pace, 0, 0));
        Assert.Equal(TimeSpan.Zero, Read(_pace, 300, 100));
    }

    [Fact]
    public async Task Readers_wake_at_the_same_tick_and_then_no_timer_runs()
    {
        Signal first = new(), second = new();
        Task[] waits = [first.WaitAsync(default).AsTask(), second.WaitAsync(default).AsTask()];
        _time.Advance(TimeSpan.FromMilliseconds(50));
        _tick.Schedule(first, ReadTick.Interval);
        _time.Advance(TimeSpan.FromMilliseconds(150));
        ReadTick.For(_time).Schedule(second, ReadTick.Interval);

        Assert.Equal(TimeSpan.FromMilliseconds(50), _time.NextDue - _time.GetUtcNow());
        _time.AdvanceToNext();

        await Task.WhenAll(waits).WaitAsync(Signals.Patience);
        Assert.Null(_time.NextDue);
    }

    private void BeginPausing(ReadPace pace)
    {
        for (var i = 0; i < 10; i++) Read(pace, 10, 100);
        Assert.Equal(ReadTick.Interval, pace.ChoosePause());
    }

    private TimeSpan Read(ReadPace pace, int afterMilliseconds, int bytes)
    {
        _time.Advance(TimeSpan.FromMilliseconds(afterMilliseconds));
        pace.NoteRead(bytes);
        return pace.ChoosePause();
    }
}
