using System.Text;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class TailFromEndTests
{
    [Fact]
    public async Task An_old_file_whose_target_comes_late_is_read_from_its_end_and_its_successor_from_its_start()
    {
        await using var files = Create();
        files.Write("a.log", "past\n");
        await StartWithoutTargetsAsync(files);

        await files.ApplyAsync([FileSourceFixture.Target(files.PathOf("a.log"))]);
        await files.UntilDurableAsync("a.log", 5);
        files.Write("a.log", "present\n");
        files.Move("a.log", "a.log.1");
        files.Write("a.log", "next\n");
        await files.Receiver.UntilLineAsync("next");

        Assert.Equal(["present", "next"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_file_that_is_made_after_the_start_is_read_from_its_start(bool isTargetFirst)
    {
        await using var files = Create();
        if (isTargetFirst) await files.StartAsync("a.log");
        else await StartWithoutTargetsAsync(files);

        files.Rewrite("made", "first\n");
        files.Move("made", "a.log");
        await files.ApplyAsync([FileSourceFixture.Target(files.PathOf("a.log"))]);
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["first"], files.Receiver.Texts);
    }

    [Fact]
    public async Task The_end_of_a_file_with_a_byte_order_mark_is_found_in_its_encoding()
    {
        await using var files = Create();
        File.WriteAllText(files.PathOf("a.log"), "past\n", Encoding.Unicode);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 12);

        File.AppendAllBytes(files.PathOf("a.log"), Encoding.Unicode.GetBytes("present\n"));
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["present"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(true, 200, true)]
    [InlineData(false, 200, false)]
    [InlineData(false, 50, true)]
    public void Without_a_time_of_birth_a_file_is_old_at_the_start_or_when_it_is_quiet(
        bool isStarting, long modified, bool isOld)
    {
        var file = default(FileFacts) with { Modified = modified };

        Assert.Equal(isOld, new StartAt(null, OldBefore: 100, isStarting).IsAtEndOf(file));
    }

    private static FileSourceFixture Create()
    {
        var files = new FileSourceFixture();
        files.Options = files.Options with { TailFromEnd = true };
        return files;
    }

    private static async Task StartWithoutTargetsAsync(FileSourceFixture files)
    {
        await files.StartAsync(Array.Empty<string>());
        await files.Host.UntilAsync(() => files.Host.Health.State != HealthState.Unknown, "the first look");
    }
}
