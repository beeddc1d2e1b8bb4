using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A file is written over in the middle of a decision about it.</summary>
public sealed class OvertakenTests
{
    private static readonly string Banner = string.Concat(Enumerable.Repeat("a plugin is loaded\n", 20));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(9)]
    [InlineData(10)]
    [InlineData(11)]
    [InlineData(12)]
    [Trait("Kind", "Slow")]
    public async Task A_copy_into_the_last_copy_during_a_start_doubles_nothing(int moment)
    {
        var clock = new InterruptingClock();
        await using var files = new FileSourceFixture(time: clock);
        files.Write("a.log", "1\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 2);
        Rotate("two\n");
        await files.UntilDurableAsync("a.log", 4);
        await files.KillAsync();

        files.Write("a.log", "three\n");
        clock.Interrupt(moment, () => Rotate("four, which is longer\n"));
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("four, which is longer");

        Assert.Equal(["three", "four, which is longer"], files.Receiver.Texts);

        void Rotate(string next)
        {
            files.Rewrite("a.log.old", files.Read("a.log"));
            files.Rewrite("a.log", next);
        }
    }

    [Fact]
    public async Task A_file_that_is_written_anew_twice_is_not_taken_for_one_that_lost_its_end()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", Banner + "the first run says much\n");
        Action? beforeRead = null;
        var handle = File.OpenHandle(files.PathOf("a.log"), share: FileShare.ReadWrite);
        using var file = new OpenedFile(
            handle, FileFacts.Of(handle), _ => new WatchedContent(new PlainContent(handle), () => beforeRead?.Invoke()),
            Stream.Null, watch: null);
        var cursor = new FileCursor(file);
        cursor.Seek(file.Size);
        var read = new ReadPart(new SourcePosition(default, file.Size, ""), cursor.GetPlace(0, isDone: false));

        files.Rewrite("a.log", Banner + "second\n");
        File.SetLastWriteTimeUtc(files.PathOf("a.log"), DateTime.UnixEpoch);
        beforeRead = () =>
        {
            beforeRead = null;
            files.Rewrite("a.log", Banner + "the third run\n");
        };

        Assert.False(LostTail.IsOnlyShorter(file, read, now: long.MaxValue));
    }

    [Fact]
    public async Task A_file_that_is_emptied_during_the_survey_that_finds_it_calls_for_another_one()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "in a copy that the survey has passed over\n");
        var handle = File.OpenHandle(files.PathOf("a.log"), share: FileShare.ReadWrite);
        var listed = FileFacts.Of(handle);
        var file = new OpenedFile(handle, listed, _ => new PlainContent(handle), Stream.Null, null) { Listed = listed };

        files.Rewrite("a.log", "next\n");
        file.Refresh();
        using var generation = new Generation(file, files.Receiver.Open(), files.Positions, now: 0);

        Assert.False(generation.IsSurveyed);
    }

    /// <summary>A tail asks for the time whenever it has opened a file.</summary>
    private sealed class InterruptingClock : TimeProvider
    {
        private Action? _interruption;
        private int _left;

        public void Interrupt(int atCall, Action interruption) => (_interruption, _left) = (interruption, atCall);

        public override long GetTimestamp()
        {
            if (Interlocked.Decrement(ref _left) == 0) _interruption!();
            return base.GetTimestamp();
        }
    }
}
