using System.IO.Compression;
using System.Text;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>Denied files need another user, and are in <c>OrdinaryUserTests</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class FileMatrixTests : TailMatrixTrial
{
    private string _pattern = "a.log", _blocks = "";

    protected override string Source => $$"""
        loki.source.file "s" {
          targets = [{__path__ = "{{Folder}}/{{_pattern}}"}]
          {{Forward}}
          {{_blocks}}
        }
        """;

    private string LogPath => $"{Folder}/a.log";

    [Theory]
    [InlineData("a.log", "", "file.missing")]
    [InlineData("*.log", "file_match { enabled = true }", "file.no_match")]
    public async Task An_absent_file_is_a_problem_at_the_start_and_later(string pattern, string blocks, string code)
    {
        (_pattern, _blocks) = (pattern, blocks);
        await StartSourceAsync();
        await ExpectProblemsAsync(code);
        await ExpectRecoveryAsync();

        File.Delete(LogPath);

        await ExpectProblemsAsync(code);
        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_path_that_starts_to_fail_is_a_problem()
    {
        await StartHealthyAsync();

        File.Delete(LogPath);
        File.CreateSymbolicLink(LogPath, LogPath);
        await ExpectProblemsAsync("file.unreadable");
        File.Delete(LogPath);

        await ExpectRecoveryAsync();
    }

    [Theory]
    [InlineData(false, "file.unreadable")]
    [InlineData(true, "file.unresponsive")]
    public async Task A_read_that_fails_or_hangs_is_a_problem_until_one_succeeds(bool hangs, string code)
    {
        var repaired = new ManualResetEventSlim();
        await StartHealthyAsync();

        FileSystem.Delay = hangs ? () => repaired.Wait(Signals.Patience) : () => throw new IOException("EIO", 5);
        await WriteAsync(1);
        await ExpectProblemsAsync(code);
        FileSystem.Delay = () => { };
        repaired.Set();

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_writer_that_hangs_inside_a_line_is_not_read_lag()
    {
        await StartHealthyAsync();

        await using var writer = new FileStream(
            LogPath, FileMode.Append, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        writer.Write("half"u8);
        var end = Time.GetUtcNow() + AlarmTime;
        await UntilAsync("the time for lag", () => Time.GetUtcNow() > end);

        await ExpectProblemsAsync("file.line_incomplete");
        writer.Write("\n"u8);
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task Rotations_raise_no_alarm()
    {
        await StartHealthyAsync();

        RotateAtEachStep();

        await StayHealthyAsync(AlarmTime);
        EachStep = () => Task.CompletedTask;
        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task Unread_rotated_files_count_as_lag()
    {
        await WriteAsync(40);
        await StartSourceAsync(linesPerSecond: 1);

        RotateAtEachStep();

        await ExpectProblemsAsync("source.lagging");
        Assert.Contains(Running.Running(), one => one.Progress?.UnreadBytes > 10 * new FileInfo(LogPath).Length);
    }

    [Fact]
    public async Task Archives_that_wait_for_their_turn_count_as_unread_and_raise_no_alarm()
    {
        UseArchives();
        for (var i = 0; i < 40; i++) WriteArchive($"{i}.gz");
        await StartSourceAsync(linesPerSecond: 1);
        // Opening takes real time. After a review that has seen only a few of them, the backlog would seem to grow.
        var source = Running.Running().Select(one => one.Component).OfType<IProgressSource>().Single();
        var step = Step;
        Step = TimeSpan.Zero;
        await UntilAsync("most archives to wait", () => source.ReadProgress().Unread.Count >= 30);
        Step = step;

        await StayHealthyAsync(AlarmTime);

        Assert.Contains(Running.Running(), one => one.Progress?.Lag >= TimeSpan.FromSeconds(59));
    }

    [Fact]
    public async Task A_file_that_opens_and_cannot_be_decoded_is_a_problem()
    {
        UseArchives();
        await File.WriteAllTextAsync($"{Folder}/a.gz", "this is plain text\n");
        await StartSourceAsync();
        await ExpectProblemsAsync("file.archive_corrupt");

        WriteArchive("a.gz");

        await ExpectLineAsync("a.gz");
        await ExpectHealthyAsync();
    }

    protected override Task AppendAsync(IReadOnlyList<(DateTimeOffset Time, string Text)> lines) =>
        File.AppendAllLinesAsync(LogPath, lines.Select(line => line.Text));

    private void RotateAtEachStep()
    {
        var rotations = 0;
        EachStep = () =>
        {
            File.Move(LogPath, $"{LogPath}.{++rotations}");
            return WriteAsync(8);
        };
    }

    private void UseArchives() => (_pattern, _blocks) =
        ("*.gz", "file_match { enabled = true }\ndecompression {\nenabled = true\nformat = \"gz\"\n}");

    private void WriteArchive(string name)
    {
        using var archive = new GZipStream(File.Create($"{Folder}/{name}"), CompressionLevel.Fastest);
        for (var i = 0; i < 5; i++) archive.Write(Encoding.UTF8.GetBytes($"{name} {i}\n"));
    }
}
