using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Weir.Bench.Throughput;

namespace Weir.Bench.Rate;

/// <summary>Writes the lines of a load. Each says when it was written.</summary>
internal sealed class Feed(Load load, ISources sources)
{
    private const int LineBytes = 226;
    private const int Seed = 20260101;

    private static readonly TimeSpan BlockInterval = TimeSpan.FromMilliseconds(20);

    private readonly Random _random = new(Seed);
    private readonly LogLines _lines = new(LineBytes, Seed);
    private readonly StringBuilder _written = new();

    /// <summary>Written so far.</summary>
    public long Lines { get; private set; }

    /// <summary>Writes a line to each source.</summary>
    public void Greet()
    {
        for (var source = 0; source < load.Sources; source++) Write(source, 1);
    }

    /// <summary>Writes the load's burst as fast as the source accepts it.</summary>
    /// <returns>The timestamp of the first write.</returns>
    public long WriteBurst()
    {
        const int linesAWrite = 10_000;
        var blocks = Enumerable.Range(0, load.Burst / linesAWrite).Select(_ => CreateLines(linesAWrite)).ToList();
        var started = Stopwatch.GetTimestamp();
        foreach (var block in blocks) sources.Write(0, block);
        return started;
    }

    /// <summary>A single source writes its lines in blocks, as a program with a buffered logger does. Several sources
    /// write one line at a time, at random moments.</summary>
    public Task RunAsync(TimeSpan duration) => load.Sources == 1
        ? WriteBlocksAsync(duration)
        : Task.Factory.StartNew(
            () => WriteAtRandom(duration), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

    private async Task WriteBlocksAsync(TimeSpan duration)
    {
        var (started, before) = (Stopwatch.GetTimestamp(), Lines);
        using var timer = new PeriodicTimer(BlockInterval);
        while (Stopwatch.GetElapsedTime(started) is var elapsed && elapsed < duration)
        {
            var due = before + (long)(elapsed.TotalSeconds * load.LinesPerSecond);
            if (Lines < due) Write(0, (int)(due - Lines));
            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>A Poisson process. The runtime's timers count whole milliseconds, and would group the lines.</summary>
    private void WriteAtRandom(TimeSpan duration)
    {
        var started = Stopwatch.GetTimestamp();
        for (var due = DrawGap(); due < duration; due += DrawGap())
        {
            var left = due - Stopwatch.GetElapsedTime(started);
            if (left > TimeSpan.Zero) _ = SleepMicroseconds((uint)left.TotalMicroseconds);
            Write(_random.Next(load.Sources), 1);
        }
    }

    private TimeSpan DrawGap() => TimeSpan.FromSeconds(-Math.Log(1 - _random.NextDouble()) / load.LinesPerSecond);

    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int SleepMicroseconds(uint microseconds);

    private void Write(int source, int count) => sources.Write(source, CreateLines(count));

    private byte[] CreateLines(int count)
    {
        _written.Clear();
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        for (var i = 0; i < count; i++) _written.Append(_lines.Next(Lines++, now)).Append('\n');
        return Encoding.UTF8.GetBytes(_written.ToString());
    }
}
