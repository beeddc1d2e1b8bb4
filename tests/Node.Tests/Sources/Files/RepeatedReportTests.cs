using Weir.Node.Sources.Files.Tailing;

namespace Weir.Node.Tests.Sources.Files;

/// <summary>A new file starts with all lines of the old one. It is either a copy, or the next run of a job.</summary>
public sealed class RepeatedReportTests
{
    [Theory]
    [InlineData(false, null, 3)]
    [InlineData(true, null, 3)]
    [InlineData(false, 48, 3)]
    [InlineData(true, 48, 3)]
    [InlineData(false, 0, 1)]
    [InlineData(true, 0, 1)]
    public async Task Equal_lines_are_skipped_only_if_their_dates_are_recent(bool isDown, int? hoursOld, int expected)
    {
        await using var files = new FileSourceFixture();
        var date = hoursOld is null ? "" : FileSourceFixture.FormatTime(TimeSpan.FromHours(hoursOld.Value));
        var text = $"{date} billing failed\n{date} orders failed\n";
        files.Write("a.log", text);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", text.Length);
        if (isDown) await files.KillAsync();

        files.Replace("a.log", text + "end\n", keepsTime: false);
        if (isDown) await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("end");

        Assert.Equal(expected, files.Receiver.Lines.Count - (isDown ? 0 : 2));
        Assert.Equal(0, files.CountLost());
        Assert.DoesNotContain(files.ReadProgress().Faults, fault => fault.Code == "file.copy_assumed");
    }

    [Fact]
    public async Task An_identical_report_that_was_written_during_a_stop_is_read()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("failed\n");

        files.Replace("a.log", "failed\n", keepsTime: false);
        await files.StartAsync("a.log");

        await files.Receiver.UntilLineAsync("failed");
    }

    [Fact]
    public async Task A_log_without_dates_resumes_after_its_device_got_another_number()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync("one\n");
        var read = files.Positions.Durable.Select(ReadPart.Of).OfType<ReadPart>().Single();
        var place = read.Place with { Identity = read.Place.Identity with { Device = 0xabcdef } };
        files.Positions.Begin(read.Position with { Context = place.Format() }).Release();

        files.Write("a.log", "two\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("two");

        Assert.Equal(["two"], files.Receiver.Texts);
    }
}
