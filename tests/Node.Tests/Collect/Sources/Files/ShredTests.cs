using System.Text;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class ShredTests
{
    [Fact]
    public async Task A_log_that_is_shredded_under_its_own_name_sends_no_noise_and_is_no_loss()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);

        files.Shred("a.log", new Random(1));
        await files.UntilShownAsync("the noise", state => state.Size > 4 && state.Position != 4);
        File.Delete(files.PathOf("a.log"));
        files.Write("a.log", "two\n");
        await files.Receiver.UntilLineAsync("two");

        Assert.Equal(["one", "two"], files.Receiver.Texts);
        Assert.Equal(0, files.CountLost());
    }

    [Fact]
    public async Task A_file_that_is_shredded_while_it_waits_for_its_turn_is_a_loss()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Receiver.Close();
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount == 1, "a send that waits");
        files.Move("a.log", "a.log.2");
        files.Rewrite("a.log", "unread\n");
        await files.UntilShownAsync("the new file", state => state.Pending == 1);

        files.Move("a.log", "a.log.1");
        files.Shred("a.log.1", new Random(1));
        files.Write("a.log", "three\n");
        files.Receiver.Reopen();
        await files.Receiver.UntilLineAsync("three");

        Assert.Equal(["one", "three"], files.Receiver.Texts);
        Assert.Equal(1, files.CountLost());
    }

    /// <summary>shred runs all its passes over a small file before it pads the file to a block.</summary>
    [Fact]
    public async Task The_passes_over_a_small_waiting_file_are_no_further_losses()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Receiver.Close();
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount == 1, "a send that waits");
        files.Move("a.log", "a.log.2");
        files.Rewrite("a.log", "this line is unread\n");
        await files.UntilShownAsync("the new file", state => state.Pending == 1);
        files.Move("a.log", "a.log.1");

        foreach (var (pass, pattern) in new byte[] { 0xff, 0x55, 0xaa }.Index())
        {
            using var file =
                File.OpenHandle(files.PathOf("a.log.1"), access: FileAccess.Write, share: FileShare.ReadWrite);
            RandomAccess.Write(file, Enumerable.Repeat(pattern, 20).ToArray(), 0);
            files.Write("a.log", "new\n");
            await files.UntilShownAsync("a look after the pass", state => state.Size == 4 * (pass + 1));
        }

        Assert.Equal(1, files.CountLost());
    }

    [Fact]
    public void Random_blocks_are_shredded() => Fuzz.Run(200, random =>
    {
        var bytes = new byte[4096];
        random.NextBytes(bytes);

        Assert.True(IsShredded(bytes, TextFormat.Utf8));
    });

    [Theory]
    [InlineData("ffffff", true)]
    [InlineData("555555", true)]
    [InlineData("249249", true)]
    [InlineData("000000", false)] // space that the application has reserved
    [InlineData("2d2d2d", false)]
    public void The_patterns_of_further_passes_are_shredded(string pattern, bool expected) => Assert.Equal(
        expected, IsShredded(Convert.FromHexString(string.Concat(Enumerable.Repeat(pattern, 512))), TextFormat.Utf8));

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16le")]
    [InlineData("utf-16be")]
    [InlineData("shift_jis")]
    [InlineData("windows-1251")]
    public void Text_that_ends_anywhere_is_not(string encoding) => Fuzz.Run(100, random =>
    {
        var format = TextFormat.Find(encoding)!;
        var text = string.Concat(Enumerable.Repeat("\e[31mошибка\e[0m\t接続に失敗しました。再試行します\r\n", 40));
        var bytes = (format.Encoding ?? Encoding.UTF8).GetBytes(text);

        Assert.False(IsShredded(bytes[..random.Next(1025)], format));
    });

    private static bool IsShredded(byte[] bytes, TextFormat format)
    {
        using var file = File.OpenHandle(
            Path.GetTempFileName(), access: FileAccess.ReadWrite, options: FileOptions.DeleteOnClose);
        RandomAccess.Write(file, bytes, 0);
        using var content = new PlainContent(file);
        return Shredding.IsShredded(content, bytes.Length, format);
    }
}
