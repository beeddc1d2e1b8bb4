using System.IO.Compression;
using System.Text;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class DecompressionTests
{
    /// <summary>Of "one\ntwo\nhalf", made by bzip2 1.0.8.</summary>
    private const string Bzip2 = "QlpoOTFBWSZTWcIxWpcAAATBgAAQI0WEgCAAIgGJoQAwWBIEvtfi7kinChIYRitS4A==";

    [Theory]
    [InlineData(CompressionFormat.Gzip)]
    [InlineData(CompressionFormat.Zlib)]
    [InlineData(CompressionFormat.Bzip2)]
    public async Task A_compressed_file_is_read_once_with_its_last_line(CompressionFormat format)
    {
        await using var files = new FileSourceFixture();
        files.Options = With(files, format);
        File.WriteAllBytes(files.PathOf("a.gz"), Compress("one\ntwo\nhalf", format));

        await files.StartAsync("a.gz");
        await files.UntilDurableAsync("a.gz", 12);
        var before = await files.KillAsync();
        await files.StartAsync("a.gz", "b.gz");
        File.WriteAllBytes(files.PathOf("b.gz"), Compress("one\ntwo\nhalf", format));
        await files.Receiver.UntilCountAsync(3);

        Assert.Equal(["one", "two", "half"], before.Select(line => line.Line));
        Assert.All(files.Receiver.Lines, line => Assert.Contains("b.gz", line.Labels));
    }

    [Fact]
    public async Task A_large_file_goes_on_in_its_middle()
    {
        await using var files = new FileSourceFixture();
        files.Options = With(files, CompressionFormat.Gzip);
        var lines = Enumerable.Range(0, 40_000).Select(i => $"line {i} {new string('x', i % 90)}").ToList();
        File.WriteAllBytes(
            files.PathOf("a.gz"), Compress(string.Concat(lines.Select(line => line + "\n")), CompressionFormat.Gzip));
        files.Receiver.Hold();
        await files.StartAsync("a.gz");
        await files.Receiver.UntilAsync(() => files.Receiver.HeldCount >= 4, "four batches");
        files.Receiver.Release(2);
        var first = await files.KillAsync();

        await files.StartAsync("a.gz");
        await files.Receiver.UntilCountAsync(lines.Count - first.Count);

        Assert.InRange(first.Count, 1, lines.Count - 1);
        Assert.Equal(lines, first.Concat(files.Receiver.Lines).Select(line => line.Line));
    }

    [Fact]
    public async Task A_damaged_file_is_counted_and_read_when_it_is_whole()
    {
        await using var files = new FileSourceFixture();
        files.Options = With(files, CompressionFormat.Bzip2);
        File.WriteAllBytes(files.PathOf("a.bz2"), Compress("", CompressionFormat.Bzip2)[..20]);
        await files.StartAsync("a.bz2");
        await files.Host.UntilAsync(() => files.States.Count == 1, "the tail");
        await files.UntilDurableAsync("a.bz2", 0);

        File.WriteAllBytes(files.PathOf("a.bz2"), Compress("", CompressionFormat.Bzip2));
        await files.Receiver.UntilCountAsync(3);

        Assert.Equal(["one", "two", "half"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(CompressionFormat.Gzip)]
    [InlineData(CompressionFormat.Zlib)]
    [InlineData(CompressionFormat.Bzip2)]
    public async Task An_archive_is_complete_only_with_all_its_text_wherever_it_is_cut(CompressionFormat format)
    {
        await using var files = new FileSourceFixture();
        var text = format == CompressionFormat.Bzip2 ? "one\ntwo\nhalf" : Parcels(20);
        var whole = Compress(text, format);
        var read = new byte[text.Length + 1];

        for (var length = 0; length <= whole.Length; length++)
        {
            File.WriteAllBytes(files.PathOf("a"), whole[..length]);
            using var handle = File.OpenHandle(files.PathOf("a"));
            using var content = new CompressedContent(handle, format);
            var got = Encoding.UTF8.GetString(read, 0, content.Read(read, 0));

            Assert.StartsWith(got, text, StringComparison.Ordinal);
            Assert.Equal(length == whole.Length, content.IsComplete);
            if (content.IsComplete) Assert.Equal(text, got);
            Assert.Equal(content.IsComplete ? null : "file.archive_truncated", content.Damage?.Code);
        }
    }

    [Fact]
    [Provokes("file.archive_truncated")]
    public async Task An_unfinished_archive_gives_whole_lines_and_an_error_until_its_rest_comes()
    {
        await using var files = new FileSourceFixture();
        files.Options = With(files, CompressionFormat.Gzip);
        var whole = Compress(Parcels(400), CompressionFormat.Gzip);
        File.WriteAllBytes(files.PathOf("a.gz"), whole[..(whole.Length / 2)]);
        await files.StartAsync("a.gz");
        await files.Host.UntilCodesAsync("file.archive_truncated");

        File.AppendAllBytes(files.PathOf("a.gz"), whole[(whole.Length / 2)..]);
        await files.UntilDurableAsync("a.gz", Parcels(400).Length);
        await files.UntilShownAsync("no error", state => state.Problem is null);

        Assert.Equal(Parcels(400), string.Concat(files.Receiver.Texts.Select(line => line + "\n")));
        Assert.Equal(1, files.Counter("weir_source_file_decompression_errors_total", "a.gz"));
    }

    [Fact]
    public async Task An_archive_that_was_read_is_closed_and_not_read_again_under_its_next_name()
    {
        await using var files = await ReadAndCloseAsync();
        await files.KillAsync();

        files.Move("a.1.gz", "a.2.gz");
        File.WriteAllBytes(files.PathOf("a.1.gz"), Compress("next\n", CompressionFormat.Gzip));
        await files.StartAsync("a.1.gz", "a.2.gz");
        await files.UntilDurableAsync("a.1.gz", 5);
        await files.UntilDurableAsync("a.2.gz", 4);

        Assert.Equal(["next"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_closed_archive_goes_on_when_it_grows_and_is_read_again_when_an_operator_asks()
    {
        await using var files = await ReadAndCloseAsync();

        Assert.True(files.TryRestart("a.1.gz", atEnd: false));
        await files.Receiver.UntilCountAsync(2);
        await UntilClosedAsync(files);
        File.AppendAllBytes(files.PathOf("a.1.gz"), Compress("two\n", CompressionFormat.Gzip));
        await files.Receiver.UntilLineAsync("two");

        Assert.Equal(["one", "one", "two"], files.Receiver.Texts);
    }

    private static async Task<FileSourceFixture> ReadAndCloseAsync()
    {
        var files = new FileSourceFixture(inotify: false);
        files.Options = With(files, CompressionFormat.Gzip);
        File.WriteAllBytes(files.PathOf("a.1.gz"), Compress("one\n", CompressionFormat.Gzip));
        await files.StartAsync("a.1.gz");
        await files.UntilDurableAsync("a.1.gz", 4);
        await UntilClosedAsync(files);
        return files;
    }

    private static Task UntilClosedAsync(FileSourceFixture files) => files.UntilShownAsync(
        "the archive closed", state => state.Position == 4
            && Directory.GetFiles("/proc/self/fd").All(link => new FileInfo(link).LinkTarget != state.Path));

    private static string Parcels(int count) =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"parcel {i} {i * 2654435761L:x} sent\n"));

    private static FileSourceOptions With(FileSourceFixture files, CompressionFormat format) =>
        files.Options with { Decompression = new DecompressionOptions { Enabled = true, Format = format } };

    private static byte[] Compress(string text, CompressionFormat format)
    {
        if (format == CompressionFormat.Bzip2) return Convert.FromBase64String(Bzip2);
        using var compressed = new MemoryStream();
        using (Stream stream = format == CompressionFormat.Gzip
            ? new GZipStream(compressed, CompressionLevel.Fastest)
            : new ZLibStream(compressed, CompressionLevel.Fastest))
            stream.Write(Encoding.UTF8.GetBytes(text));
        return compressed.ToArray();
    }
}
