using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class HostFilesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-test-").FullName;
    private readonly HostFiles _files = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_table_is_read_line_by_line_and_field_by_field()
    {
        Write("table", "eth0:  12 3.5\n  lo 7\n");

        Assert.True(_files.TryReadLines($"{_folder}/table", out var lines));

        Assert.True(lines.TryTakeLine(out var first));
        Assert.Equal("eth0"u8, first.TakeUntil((byte)':'));
        Assert.Equal([12, 3.5], [first.TakeNumber(), first.TakeNumber()]);
        Assert.True(first.Take().IsEmpty);
        Assert.True(lines.TryTakeLine(out var second));
        Assert.Equal("lo"u8, second.Take());
        Assert.Equal(7, second.TakeNumber());
        Assert.False(lines.TryTakeLine(out _));
    }

    [Fact]
    public void A_table_that_ends_within_a_line_is_refused()
    {
        Write("table", "cpu 12\ncpu0 1");

        var fault = Assert.Throws<InvalidDataException>(() => _files.TryReadLines($"{_folder}/table", out _));

        Assert.Equal($"{_folder}/table ends in the middle of a line", fault.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("12x")]
    public void What_is_no_number_is_refused(string text)
    {
        Write("value", text);

        Assert.False(_files.TryReadNumber($"{_folder}/value", out _));
        Assert.Throws<InvalidDataException>(() => TextFields.Parse(System.Text.Encoding.UTF8.GetBytes(text)));
    }

    [Fact]
    public void Files_larger_than_the_buffer_are_read_whole()
    {
        Write("large", new string('x', 100_000) + "\n");

        Assert.True(_files.TryRead($"{_folder}/large", out var content));

        Assert.Equal(100_001, content.Length);
    }

    [Fact]
    public void A_missing_file_and_a_path_that_is_too_long_are_not_there()
    {
        Assert.False(_files.TryRead($"{_folder}/none", out _));
        Assert.False(_files.TryRead($"{_folder}/{new string('x', 5000)}", out _));
        Assert.Empty(HostFiles.List($"{_folder}/none"));
    }

    [Fact]
    public void Reading_a_known_value_allocates_nothing()
    {
        Write("value", "performance\n");
        Write("7", "12\n");

        Allocations.AssertNone(() =>
        {
            Assert.True(_files.TryReadText($"{_folder}/value", out _));
            Assert.True(_files.TryReadNumber($"{_folder}/{7}", out _));
        });
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_folder, name), text);
}
