using System.Globalization;
using System.Text;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Files that lost their end, as a power failure leaves them, and such that only look alike.</summary>
public sealed class CutShortTests
{
    private const int Lines = 300;

    [Theory]
    [InlineData(0.99)]
    [InlineData(0.5)]
    [InlineData(0.03)]
    public async Task After_a_start_a_file_that_lost_its_end_is_read_on_at_its_end(double left)
    {
        await using var files = await ReadAsync();
        await files.KillAsync();

        var size = CutTo(files, left);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", size);
        files.Write("a.log", "\nnew\n");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts.Where(line => line.Length > 0));
        Assert.Equal(1, files.Counter("weir_source_file_cut_short_total", "a.log"));
        Assert.Equal(0, files.Counter("weir_source_file_truncations_total", "a.log"));
    }

    [Fact]
    public async Task The_next_start_goes_on_after_the_new_end()
    {
        await using var files = await ReadAsync();
        await files.KillAsync();
        var size = CutTo(files, 0.6);
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", size);
        await files.KillAsync();

        files.Write("a.log", "\nnew\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts.Where(line => line.Length > 0));
    }

    [Fact]
    public async Task A_file_that_lost_its_end_and_was_renamed_is_not_read_again()
    {
        await using var files = await ReadAsync();
        await files.KillAsync();

        CutTo(files, 0.6);
        File.Move(files.PathOf("a.log"), files.PathOf("a.log.1"));
        files.Write("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_file_emptied_and_written_anew_under_the_same_heading_is_read_from_its_start(bool down)
    {
        var heading = string.Concat(Enumerable.Range(0, 40).Select(i => $"# heading {i} of every log of this kind\n"));
        await using var files = await ReadAsync(heading);
        if (down) await files.KillAsync();

        var anew = heading + string.Concat(Enumerable.Range(0, 60).Select(i => $"other {i}\n"));
        await using (var file = new FileStream(files.PathOf("a.log"), FileMode.Open, FileAccess.Write))
        {
            file.SetLength(0);
            file.Write(Encoding.UTF8.GetBytes(anew));
        }

        if (down) await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("other 59");

        Assert.Equal(60, files.Receiver.Texts.Count(line => line.StartsWith("other", StringComparison.Ordinal)));
        Assert.Equal(0, files.Counter("weir_source_file_cut_short_total", "a.log"));
    }

    [Fact]
    public async Task A_file_that_was_copied_and_emptied_is_read_on_in_its_copy_even_if_it_begins_alike()
    {
        await using var files = await ReadAsync();
        await files.KillAsync();

        var begins = File.ReadAllText(files.PathOf("a.log"))[..2000];
        files.Write("a.log", "late\n");
        File.Copy(files.PathOf("a.log"), files.PathOf("a.log.1"));
        await using (var file = new FileStream(files.PathOf("a.log"), FileMode.Open, FileAccess.Write))
        {
            file.SetLength(0);
            file.Write(Encoding.UTF8.GetBytes(begins + "\nend\n"));
        }

        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("end");

        Assert.Equal("late", files.Receiver.Texts[0]);
        Assert.Equal("line 0 of a file", files.Receiver.Texts[1]);
    }

    private static async Task<FileSourceFixture> ReadAsync(string heading = "")
    {
        var files = new FileSourceFixture();
        files.Write("a.log", heading + string.Concat(Enumerable.Range(0, Lines).Select(
            i => string.Create(CultureInfo.InvariantCulture, $"line {i} of a file\n"))));
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", new FileInfo(files.PathOf("a.log")).Length);
        return files;
    }

    /// <returns>Bytes that are left.</returns>
    private static long CutTo(FileSourceFixture files, double share)
    {
        using var file = new FileStream(files.PathOf("a.log"), FileMode.Open, FileAccess.Write);
        var written = File.GetLastWriteTimeUtc(file.SafeFileHandle);
        file.SetLength((long)(file.Length * share));
        File.SetLastWriteTimeUtc(file.SafeFileHandle, written); // a power failure is no write
        return file.Length;
    }
}
