using System.Text;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>The rules of the line reader, in each kind of encoding.</summary>
public sealed class EncodedLineTests : IAsyncLifetime
{
    private readonly FileSourceFixture _files = new();
    private Encoding _encoding = Encoding.UTF8;

    public static TheoryData<string> Encodings =>
        ["utf-8", "windows-1252", "shift_jis", "utf-16le", "utf-16be", "utf-32le", "utf-32be"];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _files.DisposeAsync();

    [Theory]
    [MemberData(nameof(Encodings))]
    [Trait("Kind", "Slow")]
    public async Task Lines_that_are_written_over_reserved_zeros_arrive(string encoding)
    {
        Use(encoding);
        var end = WriteAt(0, "one\ntw");
        WriteAt(2_000_000, "\0");
        await _files.StartAsync("a.log");
        await _files.Receiver.UntilCountAsync(1);

        end = WriteAt(end, "o\n");
        await _files.Receiver.UntilCountAsync(2);
        WriteAt(end, "three\n");
        await _files.Receiver.UntilCountAsync(3);

        Assert.Equal(["one", "two", "three"], _files.Receiver.Texts);
        Assert.Equal(0, Count("zero_bytes") + Count("truncations"));
    }

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task Holes_of_any_size_are_skipped_and_split_no_line(string encoding)
    {
        Use(encoding);
        int[] holes = [5, TextFormat.LineBytesMax - 10, TextFormat.LineBytesMax + 1, 900_000];
        var (line, unit, end) = (new string('x', 100), _encoding.GetByteCount("x"), 0L);
        foreach (var hole in holes) end = WriteAt(end + (hole * unit), $"{line}\n");
        WriteAt(end, "\0\0\n\na\0b\n");

        await _files.StartAsync("a.log");
        await _files.Receiver.UntilLineAsync("ab");

        Assert.Equal([line, line, line, line, "", "ab"], _files.Receiver.Texts);
        Assert.Equal(0, Count("lines_split"));
        Assert.Equal((holes.Sum() + 3) * unit, Count("zero_bytes"));
    }

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task The_length_limit_applies_to_the_line_as_UTF_8(string encoding)
    {
        Use(encoding);
        // The ellipsis takes three bytes in UTF-8, and exists in all of these encodings.
        var (fits, over) = (new string('x', TextFormat.LineBytesMax), new string('\u2026', 100_000));
        WriteAt(0, $"{fits}\r\n{over}\r\nafter\n");

        await _files.StartAsync("a.log");
        await _files.Receiver.UntilLineAsync("after");

        var texts = _files.Receiver.Texts.ToList();
        Assert.Equal(fits, texts[0]);
        Assert.Equal(over, string.Concat(texts[1..^1]));
        Assert.All(texts, text => Assert.InRange(Encoding.UTF8.GetByteCount(text), 1, TextFormat.LineBytesMax));
    }

    [Theory]
    [InlineData("utf-16le", "610000d86200fdff0a00", "a\ufffdb\ufffd", 2)]
    [InlineData("utf-32be", "00000061001100000000000a", "a\ufffd", 4)]
    [InlineData("shift_jis", "61820a", "a\ufffd", 1)]
    public async Task Invalid_bytes_are_replaced_and_counted(string encoding, string bytes, string line, int invalid)
    {
        Use(encoding);
        await File.WriteAllBytesAsync(_files.PathOf("a.log"), Convert.FromHexString(bytes));

        await _files.StartAsync("a.log");
        await _files.Receiver.UntilCountAsync(1);

        Assert.Equal([line], _files.Receiver.Texts);
        Assert.Equal(invalid, Count("invalid_bytes"));
    }

    [Fact]
    public async Task A_byte_order_mark_that_is_written_over_reserved_zeros_is_recognised()
    {
        _encoding = Encoding.BigEndianUnicode;
        WriteAt(4096, "\0");
        await _files.StartAsync("a.log");
        await _files.UntilShownAsync("the first look", state => state.Size > 0);

        WriteAt(0, "\ufeff\u65e5\u672c\n");
        await _files.Receiver.UntilCountAsync(1);

        Assert.Equal(["\u65e5\u672c"], _files.Receiver.Texts);
    }

    [Fact]
    public async Task A_flush_leaves_half_a_character_for_later()
    {
        Use("utf-16le");
        _files.Options = _files.Options with { FlushAfter = TimeSpan.FromMilliseconds(10) };
        await File.WriteAllBytesAsync(_files.PathOf("a.log"), [.. "a\0b"u8, 0, (byte)'c']);
        await _files.StartAsync("a.log");
        await _files.Receiver.UntilCountAsync(1);

        await File.AppendAllBytesAsync(_files.PathOf("a.log"), [0, (byte)'\n', 0]);
        await _files.Receiver.UntilCountAsync(2);

        Assert.Equal(["ab", "c"], _files.Receiver.Texts);
    }

    private void Use(string encoding)
    {
        _encoding = TextFormat.Find(encoding)!.Encoding ?? Encoding.UTF8;
        _files.Options = _files.Options with { Encoding = encoding };
    }

    /// <returns>The offset after the text.</returns>
    private long WriteAt(long offset, string text)
    {
        using var file = File.OpenHandle(_files.PathOf("a.log"), FileMode.OpenOrCreate, FileAccess.Write);
        var bytes = _encoding.GetBytes(text);
        RandomAccess.Write(file, bytes, offset);
        return offset + bytes.Length;
    }

    private double Count(string what) => _files.Counter($"weir_source_file_{what}_total", "a.log");
}
