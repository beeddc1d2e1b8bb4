namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>An operator has a file read again, or leaves out what is not read yet.</summary>
public sealed class RestartedFileTests
{
    private const int LateLines = 200_000; // more than a batch takes

    [Fact]
    public async Task A_file_is_read_again_from_its_start_and_goes_on_after_a_kill()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "one\ntwo\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(2);

        Assert.True(files.TryRestart("a.log", atEnd: false));
        await files.Receiver.UntilCountAsync(4);
        await files.UntilDurableAsync("a.log", 8);
        Assert.Equal(["one", "two", "one", "two"], files.Receiver.Texts);
        await files.KillAsync();
        files.Write("a.log", "three\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        Assert.Equal(["three"], files.Receiver.Texts);
    }

    [Fact]
    public async Task What_is_not_read_yet_is_left_out()
    {
        await using var files = new FileSourceFixture();
        files.Receiver.Close();
        files.Write("a.log", string.Concat(Enumerable.Repeat("late\n", LateLines)));
        await files.StartAsync("a.log");
        await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount == 1, "the first lines");
        await files.UntilShownAsync("the file", _ => true); // its first lines may come before it is listed

        Assert.True(files.TryRestart("a.log", atEnd: true));
        files.Receiver.Reopen();
        await files.UntilDurableAsync("a.log", 5 * LateLines);
        files.Write("a.log", "new\n");
        await files.Receiver.UntilLineAsync("new");

        Assert.InRange(files.Receiver.Lines.Count, 2, LateLines - 1);
    }

    [Fact]
    public async Task Only_a_file_that_is_read_can_be_read_again()
    {
        await using var files = new FileSourceFixture();
        await files.StartAsync("a.log");

        Assert.False(files.TryRestart("other.log", atEnd: true));
    }
}
