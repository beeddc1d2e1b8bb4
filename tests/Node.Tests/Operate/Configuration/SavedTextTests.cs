using System.CommandLine;
using System.Text;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Configuration.Modules;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>Configurations in the encodings that editors save them in.</summary>
public sealed class SavedTextTests : IDisposable
{
    private const string City = "M\u00fcnchen";

    private readonly string _path = Path.GetTempFileName();

    [Theory]
    [InlineData("utf-8", "\ufeff")]
    [InlineData("utf-16le", "\ufeff")]
    [InlineData("utf-16be", "\ufeff")]
    [InlineData("utf-32", "\ufeff")]
    public void Unicode_is_read_in_each_of_its_forms(string encoding, string mark)
    {
        File.WriteAllBytes(_path, Encoding.GetEncoding(encoding).GetBytes($"{mark}a = \"{City}\"\n"));

        var file = Assert.Single(ModuleFiles.Read(_path));

        Assert.Equal($"a = \"{City}\"\n", file.Text);
        Assert.Empty(Parser.Parse(file).Diagnostics);
    }

    [Theory]
    [InlineData("61003d0031000a00", "save it as UTF-8")] // UTF-16 without a byte order mark
    [InlineData("fffe61003d00220000d822000a00", "not UTF-8")] // half of a surrogate pair
    [InlineData("efbbbf613d22fc220a", "not UTF-8")]
    public void Bytes_that_are_invalid_in_the_encoding_are_an_error(string bytes, string expected)
    {
        File.WriteAllBytes(_path, Convert.FromHexString(bytes));

        var found = Parser.Parse(Assert.Single(ModuleFiles.Read(_path))).Diagnostics;

        Assert.Contains(found, item => item.Severity == DiagnosticSeverity.Error && $"{item}".Contains(expected));
    }

    [Theory]
    [InlineData($"// {City}\na = \"{City}\"\n", DiagnosticSeverity.Error, 2)]
    [InlineData($"a = 1\n\n/* {City} */ b = 2 // {City}\n", DiagnosticSeverity.Warning, 3)]
    [InlineData($"# {City}\nclients:\n- url: http://l/{City}\n", DiagnosticSeverity.Error, 3)]
    [InlineData($"clients:\n- url: http://l/push # {City}\n", DiagnosticSeverity.Warning, 2)]
    [Trait("Kind", "Slow")]
    public void Latin_1_is_an_error_in_a_value_and_a_warning_in_a_comment(
        string text, DiagnosticSeverity severity, int line)
    {
        File.WriteAllText(_path, text, Encoding.Latin1);
        var (file, found) = (Assert.Single(ModuleFiles.Read(_path)), new DiagnosticBag());

        if (PromtailFile.IsLikely(file)) PromtailConverter.Convert(file, _ => null, false, found);
        else found.AddRange(Parser.Parse(file).Diagnostics);

        var said = Assert.Single(found.Items, item => item.Message.Contains("not UTF-8", StringComparison.Ordinal));
        Assert.Equal((severity, line), (said.Severity, file.LineOf(said.Place.Offset)));
    }

    [Theory]
    [InlineData($"a   = \"{City}\"\n")]
    [InlineData($"a   = 1 // {City}\n")]
    public async Task Fmt_leaves_a_file_in_Latin_1_as_it_is(string text)
    {
        File.WriteAllText(_path, text, Encoding.Latin1);

        var (code, error) = await FormatAsync();

        Assert.Equal((1, text), (code, File.ReadAllText(_path, Encoding.Latin1)));
        Assert.Contains("line 1 has bytes that are not UTF-8; save the file as UTF-8", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_comment_ends_where_lines_end_with_a_carriage_return_alone()
    {
        File.WriteAllText(_path, "// one\ra   = 1\r");

        var (code, _) = await FormatAsync();

        Assert.Equal((0, "// one\na = 1\n"), (code, File.ReadAllText(_path)));
    }

    [Fact]
    public async Task Fmt_refuses_a_file_of_gigabytes()
    {
        await using (var sparse = File.OpenWrite(_path)) sparse.SetLength(3L << 30);

        var (code, error) = await FormatAsync();

        Assert.Equal(1, code);
        Assert.Contains("limit of 16 MiB", error, StringComparison.Ordinal);
    }

    public void Dispose() => File.Delete(_path);

    private async Task<(int Code, string Error)> FormatAsync()
    {
        await using var error = new StringWriter();
        var code = await FormatCommand.Create(TextReader.Null).Parse(["-w", _path])
            .InvokeAsync(new InvocationConfiguration { Error = error, Output = TextWriter.Null });
        return (code, error.ToString());
    }
}
