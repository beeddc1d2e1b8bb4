using System.Diagnostics;
using System.IO.Compression;
using System.Text;
using Weir.Node.Tests.Application.Wiring;
using static Weir.Node.Tests.Collect.Sources.FileLog.FileLogRig;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>The arguments of <c>otelcol.receiver.filelog</c>, from their text to the records.</summary>
[Trait("Kind", "Slow")]
public sealed class FileLogArgumentTests
{
    private const string Id = "otelcol.receiver.filelog.t";

    [Theory]
    [InlineData("", " a \n\n \t\nb\r\n", "<a>|<b>")]
    [InlineData("preserve_leading_whitespaces = true", " a \n", "< a>")]
    [InlineData("preserve_trailing_whitespaces = true", " a \n", "<a >")]
    [InlineData("max_log_size = '4B'", "abcäöde\n", "<abc>|<äö>|<de>")]
    [InlineData("attributes = { a = 'b' }; resource = { 'service.name' = 's' }", "x\n", "[service.name=s] a=b <x>")]
    [InlineData("include_file_path = true", "x\n", "log.file.path=DIR/a.log <x>")]
    [InlineData("multiline { line_start_pattern = '^E' }", "x\ny\nE 1\n a\n\n b\nE 2\nE", "<x\ny>|<E 1\n a\n\n b>")]
    [InlineData("multiline { line_end_pattern = '!$' }", "a\nb!\nc!\n", "<a\nb!>|<c!>")]
    [InlineData("multiline { line_start_pattern = '^E'; omit_pattern = true }", "E 1\n a\nE 2\n", "<1\n a>")]
    [InlineData("multiline { line_end_pattern = '!$'; omit_pattern = true }", "a\nb!\n", "<a\nb>")]
    public async Task A_file_becomes_records(string arguments, string text, string expected)
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", text);
        var records = expected.Replace("DIR", rig.Folder).Split('|');

        await rig.StartAsync(Plain + arguments);

        await rig.UntilAsync(records.Length);
        Assert.Equal(records, rig.Described.Take(records.Length));
    }

    [Fact]
    public async Task A_record_names_its_file_the_file_behind_the_link_and_its_owner()
    {
        await using var rig = new FileLogRig();
        rig.Write("real/b.txt", "x\n");
        File.SetUnixFileMode(rig.PathOf("real/b.txt"), UnixFileMode.UserRead | UnixFileMode.GroupWrite);
        File.CreateSymbolicLink(rig.PathOf("a.log"), "real/b.txt");

        await rig.StartAsync("""
            include = ['DIR/a.log']; start_at = 'beginning'
            include_file_name_resolved = true; include_file_path_resolved = true; include_file_permissions = true
            include_file_owner_name = true; include_file_owner_group_name = true
            """);

        await rig.UntilAsync(1);
        using var stat = Process.Start(new ProcessStartInfo(
            "stat", ["-c", "log.file.owner.group.name=%G log.file.owner.name=%U", rig.PathOf("real/b.txt")])
        {
            RedirectStandardOutput = true,
        })!;
        var owner = (await stat.StandardOutput.ReadToEndAsync()).Trim();
        Assert.Equal(
            $"log.file.name=a.log log.file.name_resolved=b.txt {owner} "
            + $"log.file.path_resolved={rig.PathOf("real/b.txt")} log.file.permissions=420 <x>", rig.Described[0]);
        Assert.NotEqual(0UL, rig.Output.Records[0].ObservedTimeUnixNano);
        await rig.Graph.MetricsAsync("otelcol_receiver_accepted_log_records_total=1");
    }

    [Fact]
    public async Task Files_are_chosen_by_globs_and_by_age()
    {
        await using var rig = new FileLogRig();
        foreach (var name in "a.log b.txt c.csv no.log x/no.txt old.log".Split(' ')) rig.Write(name, $"{name}\n");
        File.SetLastWriteTimeUtc(rig.PathOf("old.log"), TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(-2));

        await rig.StartAsync("""
            include = ['DIR/*.log', 'DIR/**/*.txt', 'DIR/a.*']; start_at = 'beginning'
            exclude = ['DIR/no.*', '**/x/*']; exclude_older_than = '1h'
            """);

        await rig.UntilAsync(2);
        await rig.Graph.HealthAsync(Id, "2 files");
        Assert.Equal(["a.log", "b.txt"], rig.Bodies.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("include = ['DIR/*.log']", "later|new file")]
    [InlineData("include = ['DIR/*.log', 'DIR/*.txt']", "later")]
    public async Task Only_files_from_before_the_first_start_with_these_globs_begin_at_their_end(
        string restarted, string expected)
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", "old\n");
        await rig.StartAsync("include = ['DIR/*.log']");
        await rig.UntilDurableAsync("a.log", 4);
        Assert.Empty(rig.Bodies);
        await rig.KillAsync();
        rig.AwaitTick();

        rig.Write("a.log", "later\n");
        rig.Write("b.log", "new file\n");
        await rig.StartAsync(restarted);

        await rig.UntilDurableAsync("a.log", 10);
        await rig.UntilDurableAsync("b.log", 9);
        Assert.Equal(expected.Split('|'), rig.Bodies.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task An_old_file_that_is_moved_in_later_is_read_whole()
    {
        var watch = new StoppedWatch();
        await using var rig = new FileLogRig(watch);
        rig.Write("a.log", "old\n");
        rig.Write("b.txt", "moved\n");
        await rig.StartAsync("include = ['DIR/*.log']");
        await rig.UntilDurableAsync("a.log", 4);

        watch.Advance(TimeSpan.FromMinutes(1));
        File.Move(rig.PathOf("b.txt"), rig.PathOf("b.log"));

        await rig.UntilDurableAsync("b.log", 6);
        Assert.Equal(["moved"], rig.Bodies);
    }

    [Fact]
    public async Task A_compressed_file_is_read_in_its_encoding()
    {
        await using var rig = new FileLogRig();
        await using (var packed = new GZipStream(File.Create(rig.PathOf("a.log")), CompressionMode.Compress))
            await packed.WriteAsync(Encoding.Unicode.GetBytes("Köln\n"));

        await rig.StartAsync(Plain + "compression = 'gzip'; encoding = 'utf-16le'");

        await rig.UntilAsync(1);
        Assert.Equal(["Köln"], rig.Bodies);
    }

    [Fact]
    public async Task A_file_without_notices_is_polled()
    {
        var time = new ShortTime();
        await using var rig = new FileLogRig(time, inotify: false);
        rig.Write("a.log", "one\n");

        await rig.StartAsync(Plain + "poll_interval = '17ms'");
        await rig.Graph.UntilAsync("the interval", () => time.WasAsked(17));
        rig.Write("a.log", "two\n");

        await rig.UntilAsync(2);
    }

    [Theory]
    [InlineData("", "a\nb", "a|b")]
    [InlineData("multiline { line_start_pattern = '^E' }", "E 1\nE 2\n at\n", "E 1|E 2\n at")]
    public async Task What_has_no_end_is_sent_after_the_flush_period(string arguments, string text, string expected)
    {
        var watch = new StoppedWatch();
        await using var rig = new FileLogRig(watch);
        rig.Write("a.log", text);
        await rig.StartAsync(Plain + $"force_flush_period = '20ms'; {arguments}");
        await rig.UntilAsync(1);
        await rig.UntilReadAsync(text.LastIndexOf('\n') + 1);
        Assert.Single(rig.Bodies);

        watch.Advance(TimeSpan.FromMilliseconds(20));

        await rig.UntilDurableAsync("a.log", text.Length);
        Assert.Equal(expected.Split('|'), rig.Bodies);
    }
}
