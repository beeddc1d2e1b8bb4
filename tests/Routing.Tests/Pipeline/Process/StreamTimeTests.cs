using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.Tests.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Process;

/// <summary>Times that <c>stage.timestamp</c> derives from the clock and from the other lines of a stream.</summary>
public sealed class StreamTimeTests
{
    private const string Berlin = "Europe/Berlin"; // 02:00 to 02:59 begins at 00:00 UTC, and again at 01:00
    private const string NewYork = "America/New_York"; // 01:00 to 01:59 begins at 05:00 UTC, and again at 06:00

    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private readonly LabelSets _labels = new();
    private ManualTime _time = null!;
    private string _day = "";

    /// <summary>The received times in UTC, without fractions.</summary>
    private string Times => string.Join(' ', _receiver.Entries.Select(entry =>
        UnixNanoseconds.ToTime(entry.Timestamp).ToString("HH:mm:ss", CultureInfo.InvariantCulture)));

    [Theory]
    [InlineData("12:00:00", false, 7200, "14:00:00")]
    [InlineData("09:00:00", false, 7200, "11:00:00")] // a stream that is always three hours late
    [InlineData("09:00:00", true, 20, "12:00:20")] // the last line of an old file
    [InlineData("09:00:00", true, 4, "09:00:00")]
    [InlineData("12:00:00", false, 5, "12:00:00")]
    public async Task A_fudged_time_moves_on_with_a_silence(string last, bool isOld, int seconds, string expected)
    {
        using var inlet = await OpenAsync("12:00:00");
        await SendAsync(inlet, last, isOld);

        _time.Advance(TimeSpan.FromSeconds(seconds));
        await SendAsync(inlet, "panic goroutine");

        Assert.Equal($"{last} {expected} {expected}", Times);
        Assert.Equal(1, _receiver.Entries[2].Timestamp - _receiver.Entries[1].Timestamp);
    }

    [Fact]
    public async Task A_stream_is_silent_while_other_streams_of_its_source_are_not()
    {
        using var inlet = await OpenAsync("12:00:00");
        await SendAsync(inlet, "12:00:00");

        for (var second = 0; second < 60; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await SendAsync(inlet, "request", stream: "other");
        }

        await SendAsync(inlet, "panic");

        Assert.EndsWith("12:01:00", Times, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backpressure_is_no_silence_and_makes_the_next_lines_a_backlog()
    {
        using var inlet = await OpenAsync("12:00:00");
        _receiver.Close();
        var sending = SendAsync(inlet, "12:00:00");
        _time.Advance(TimeSpan.FromHours(2));
        _receiver.Open();
        await sending;

        await SendAsync(inlet, "trace 12:10:00");
        _time.Advance(TimeSpan.FromMinutes(1));
        await SendAsync(inlet, "panic");

        Assert.Equal("12:00:00 12:00:00 12:10:00 14:01:00", Times);
    }

    [Fact]
    public async Task A_pause_inside_a_backlog_is_no_silence()
    {
        using var inlet = await OpenAsync("12:00:00");
        await SendAsync(inlet, "06:00:00", isOld: true);

        _time.Advance(TimeSpan.FromHours(1));
        await SendAsync(inlet, "trace", isOld: true);

        Assert.Equal("06:00:00 06:00:00", Times);
    }

    [Theory]
    [InlineData("12:00:01", "12:00:00")] // the source was only delayed
    [InlineData("12:30:00", "12:29:59")]
    [InlineData("14:00:01", "14:00:00")]
    public async Task A_fudged_time_does_not_overtake_the_next_line(string next, string expected)
    {
        using var inlet = await OpenAsync("12:00:00");
        await SendAsync(inlet, "12:00:00");

        _time.Advance(TimeSpan.FromHours(2));
        await SendAsync(inlet, $"trace {next}");

        Assert.Equal($"12:00:00 {expected} {next}", Times);
    }

    [Fact]
    public async Task A_block_that_an_earlier_stage_has_held_moves_on_too()
    {
        using var inlet = await OpenAsync("12:00:00", before: new MultilineOptions { FirstLine = @"^(\d|panic)" });
        foreach (var lines in new[] { "12:00:00", "panic goroutine" })
        {
            await SendAsync(inlet, lines);
            while (inlet.HoldsLines)
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                await inlet.ReleaseAsync(ending: false, default);
            }

            _time.Advance(TimeSpan.FromHours(2));
        }

        Assert.StartsWith("12:00:00 14:00:0", Times, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Berlin, "00:30:00", false, "02:30:00", "00:30:00")]
    [InlineData(Berlin, "01:30:00", false, "02:30:00", "01:30:00")]
    [InlineData(NewYork, "05:30:00", false, "01:30:00", "05:30:00")]
    [InlineData(NewYork, "06:30:00", false, "01:30:00", "06:30:00")]
    [InlineData(NewYork, "06:00:01", false, "01:59:59 01:00:00", "05:59:59 06:00:00")]
    [InlineData(Berlin, "01:00:01", false, "02:00:00 02:59:59", "01:00:00 00:59:59")]
    // A backlog follows the order of its lines, even where one has the present local time.
    [InlineData(NewYork, "06:30:00", true, "00:59:00 01:30:00 01:59:00 01:10:00 01:30:00",
        "04:59:00 05:30:00 05:59:00 06:10:00 06:30:00")]
    [InlineData(Berlin, "20:00:00", true, "01:59:00 02:10:00 02:50:00 02:05:00 02:55:00 03:00:00",
        "23:59:00 00:10:00 00:50:00 01:05:00 01:55:00 02:00:00")]
    [InlineData(Berlin, "20:00:00", true, "01:59:00 02:20:00 02:18:00", "23:59:00 00:20:00 00:18:00")]
    // Without a previous line, Go decides, unless its choice is in the future.
    [InlineData(Berlin, "20:00:00", true, "02:30:00", "01:30:00")]
    [InlineData(NewYork, "20:00:00", true, "01:30:00", "05:30:00")]
    [InlineData(Berlin, "00:50:00", true, "02:30:00", "00:30:00")]
    public async Task A_local_time_that_occurs_twice_is_decided_by_the_clock_or_by_the_order(
        string location, string now, bool isOld, string lines, string expected)
    {
        using var inlet = await OpenAsync(now, location);

        await SendAsync(inlet, lines, isOld);

        Assert.Equal(expected, Times);
    }

    [Fact]
    public async Task The_time_at_which_an_engine_got_a_line_decides_in_a_backlog()
    {
        using var inlet = await OpenAsync("00:30:00", Berlin);
        var batch = CreateBatch("02:30:00", isOld: true, "a");
        _time.Advance(TimeSpan.FromHours(1));

        await inlet.SendAsync(batch, default);

        Assert.Equal("00:30:00", Times);
    }

    /// <param name="now">The time in UTC, on the day on which the clocks of the location go back.</param>
    private async Task<ILogsInlet> OpenAsync(string now, string location = "", IStageOptions? before = null)
    {
        _day = location == NewYork ? "2024-11-03" : "2024-10-27";
        _time = new ManualTime(DateTimeOffset.Parse($"{_day}T{now}Z", CultureInfo.InvariantCulture));
        IStageOptions[] stages =
        [
            new RegexOptions { Expression = @"(?P<time>\d\S+)" },
            new TemplateOptions { Source = "time", Template = _day + " {{ .Value }}" },
            new TimestampOptions { Source = "time", Format = "2006-01-02 15:04:05", Location = location },
        ];
        var component = new ProcessComponent(new RecordingHost("loki.process.test", _time), StageRig.Process);
        await component.ApplyAsync(
            new ProcessOptions { ForwardTo = [_receiver], Stages = before is null ? stages : [before, .. stages] },
            default);
        return component.Open();
    }

    /// <param name="lines">Separated by spaces.</param>
    private ValueTask SendAsync(ILogsInlet inlet, string lines, bool isOld = false, string stream = "a") =>
        inlet.SendAsync(CreateBatch(lines, isOld, stream), default);

    private LogBatch CreateBatch(string lines, bool isOld, string stream)
    {
        var batch = new LogBatch { Checkpoint = _positions.Begin(new SourcePosition(new("source", "log"), 1, "")) };
        batch.Checkpoint.HasOldLines = isOld;
        var labels = _labels.Of([new Label("job", stream)]);
        foreach (var line in lines.Split(' '))
            batch.Add(UnixNanoseconds.Of(_time.GetUtcNow()), labels, Encoding.UTF8.GetBytes(line), resume: 0);
        return batch;
    }
}
