using System.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A last line without a line feed.</summary>
public sealed class LastLineTests : IAsyncLifetime
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    private readonly FileSourceFixture _files = new();

    public LastLineTests() => _files.Timings = _files.Timings with
    {
        Recheck = TimeSpan.FromMilliseconds(50),
        ClosedQuiet = TimeSpan.FromMilliseconds(50),
        LineEndPatience = TimeSpan.FromSeconds(1),
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _files.DisposeAsync();

    [Theory]
    [InlineData("utf-8", "\n", false)]
    [InlineData("utf-8", "\r\n", true)]
    [InlineData("utf-16le", "\r\n", false)]
    public async Task It_is_sent_after_the_close_and_its_late_line_feed_makes_no_line(
        string encoding, string lineEnd, bool restarts)
    {
        _files.Options = _files.Options with { Encoding = encoding };
        Write("first\n");
        await StartAsync();

        Write("FATAL");
        await _files.Receiver.UntilCountAsync(2);
        Assert.Equal(["first", "FATAL"], _files.Receiver.Texts);
        await UntilAtEndAsync();
        if (restarts) await _files.KillAsync();
        Write(lineEnd);
        if (restarts) await _files.StartAsync("a.log");
        await UntilAtEndAsync();
        Write("\nnext\n");
        await _files.Receiver.UntilLineAsync("next");

        Assert.Equal(["", "next"], _files.Receiver.Texts.Skip(restarts ? 0 : 2));

        void Write(string text) =>
            File.AppendAllBytes(_files.PathOf("a.log"), Encoding.GetEncoding(encoding).GetBytes(text));
    }

    [Theory]
    [InlineData("open")]
    [InlineData("touched")]
    [InlineData("reopened")]
    [InlineData("closed at a block's end")]
    public async Task A_writer_that_may_still_finish_it_gives_one_line(string writerIs)
    {
        if (writerIs == "reopened") _files.Timings = _files.Timings with { ClosedQuiet = Never };
        _files.Write("a.log", "first\n");
        await StartAsync();
        var closes = writerIs.StartsWith("closed", StringComparison.Ordinal);
        var half = new string('x', closes ? 4096 - "first\n".Length : 10);
        if (writerIs == "reopened") _files.Write("a.log", "x");

        await using var writer = Open();
        writer.Write(Encoding.UTF8.GetBytes(writerIs == "reopened" ? half[1..] : half));
        if (closes) writer.Close();
        if (writerIs == "touched")
        {
            await using var touch = Open();
            File.SetUnixFileMode(touch.SafeFileHandle, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        await _files.UntilFaultAsync("file.line_incomplete");
        _files.Write("a.log", " end\n");
        await _files.Receiver.UntilCountAsync(2);

        Assert.Equal(["first", $"{half} end"], _files.Receiver.Texts);
    }

    [Fact]
    public async Task A_script_can_finish_it_within_the_delay_and_raises_no_alarm()
    {
        _files.Timings = _files.Timings with { ClosedQuiet = Never };
        _files.Write("a.log", "first\n");
        await StartAsync();
        await using (var writer = Open())
        {
            writer.Write("backup..."u8);
            await _files.UntilFaultAsync("file.line_incomplete");
        }

        await _files.UntilHealthAsync(HealthState.Healthy);
        _files.Write("a.log", " done\n");
        await _files.Receiver.UntilCountAsync(2);

        Assert.Equal(["first", "backup... done"], _files.Receiver.Texts);
    }

    [Fact]
    public async Task An_empty_first_line_after_a_byte_order_mark_is_kept()
    {
        _files.Write("a.log", "\ufeff\nfirst\n");

        await StartAsync();

        Assert.Equal(["", "first"], _files.Receiver.Texts);
    }

    private FileStream Open() =>
        new(_files.PathOf("a.log"), FileMode.Append, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);

    private async Task StartAsync()
    {
        await _files.StartAsync("a.log");
        await UntilAtEndAsync();
    }

    private Task UntilAtEndAsync() => _files.UntilDurableAsync("a.log", new FileInfo(_files.PathOf("a.log")).Length);
}
