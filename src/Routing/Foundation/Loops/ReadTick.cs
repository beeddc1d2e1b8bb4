using System.Runtime.CompilerServices;

namespace Weir.Routing.Foundation.Loops;

/// <summary>Wakes the paused readers of a node together, so that one wakeup serves many lines. Thread-safe.</summary>
/// <remarks>A timer runs only while a reader waits for it.</remarks>
/// <seealso href="docs/decisions/0058-quiet-sockets.md"/>
internal sealed class ReadTick
{
    /// <summary>The longest pause of a reader, and the interval between ticks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>The shortest pause: two steps of the kernel's coarse clock, which timers use.</summary>
    public static readonly TimeSpan IntervalMin = Interval / 32;

    /// <summary>The node counts as quiet once this time has passed without a read. It exceeds one interval, so reading
    /// at every tick never counts as quiet.</summary>
    private static readonly TimeSpan QuietTime = Interval * 1.5;

    private static readonly ConditionalWeakTable<TimeProvider, ReadTick> Ticks = [];

    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly Dictionary<TimeSpan, Round> _rounds = [];
    private long _quietAt = long.MinValue;

    private ReadTick(TimeProvider time) => _time = time;

    /// <summary>The monotonic time. Ticks are at its multiples of <see cref="Interval"/>.</summary>
    public TimeSpan Now => _time.GetElapsedTime(0);

    /// <summary>Whether no reader has had data for one and a half intervals.</summary>
    public bool IsQuiet => Now.Ticks >= Volatile.Read(ref _quietAt);

    /// <summary>Returns the shared instance for a clock. A node has one clock, and therefore one instance.</summary>
    public static ReadTick For(TimeProvider time) => Ticks.GetValue(time, static clock => new ReadTick(clock));

    /// <summary>The last tick at or before a time.</summary>
    public static TimeSpan RoundDown(TimeSpan time) => new(time.Ticks - time.Ticks % Interval.Ticks);

    public void NoteRead(TimeSpan now) => Volatile.Write(ref _quietAt, (now + QuietTime).Ticks);

    /// <summary>Wakes a reader once, when the monotonic clock reaches the next multiple of <paramref name="pause"/>. If
    /// that is less than a quarter of the pause away and no other reader is waiting for it, the multiple after it is
    /// used.</summary>
    /// <param name="pause"><see cref="Interval"/> divided by a power of two.</param>
    public void Schedule(Signal reader, TimeSpan pause)
    {
        lock (_gate)
        {
            if (!_rounds.TryGetValue(pause, out var round)) _rounds[pause] = round = CreateRound();
            if (round.Readers.Count == 0) round.Timer.Change(CommonPeriod.Rest(pause, _time), Timeout.InfiniteTimeSpan);
            round.Readers.Add(reader);
        }
    }

    private Round CreateRound()
    {
        HashSet<Signal> readers = [];
        var never = Timeout.InfiniteTimeSpan;
        return new Round(readers, _time.CreateTimer(_ => Wake(readers), null, never, never));
    }

    private void Wake(HashSet<Signal> readers)
    {
        Signal[] due;
        lock (_gate)
        {
            due = [.. readers];
            readers.Clear();
        }

        foreach (var reader in due) reader.Set();
    }

    private sealed record Round(HashSet<Signal> Readers, ITimer Timer);
}
