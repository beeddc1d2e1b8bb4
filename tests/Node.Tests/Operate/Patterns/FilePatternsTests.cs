using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Operate.Patterns;
using Weir.Node.Tests.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Operate.Patterns;

public sealed class FilePatternsTests : CommandTrial
{
    [Fact]
    public async Task Patterns_are_ranked_by_bytes_and_the_rest_is_other()
    {
        var path = Write("app.log", "tick 1\ntick 2\nERROR the disk 7 is full\e[2J\n");

        var text = await RunAsync(0, "--file", path, "--limit", "1");

        Assert.Matches(
            @"70% +28B +1  error\n  ERROR the disk <\*> is full<\*>\n  example: ERROR the disk 7 is full\n"
                + "other +30% +12B +2",
            text);
    }

    [Fact]
    public async Task Each_input_line_gets_one_id_also_if_it_is_empty_huge_or_filtered_out()
    {
        var path = Write("app.log", $"\uFEFFtick 1\r\n\nskip\ntock {new string('7', 5 << 20)}\ntock 1\ntick 2");

        var ids = (await RunAsync(0, "-skip", "--file", path, "--ids")).Split('\n');

        Assert.Equal([0, 1, 2, 3, 3, 0], ids.Select(id => Array.IndexOf(ids, id)));
        Assert.Equal("-", ids[2]);
    }

    [Fact]
    public async Task A_stage_comes_with_its_saving_and_with_everything_else_that_it_matches()
    {
        var path = Write("app.log", "1 2 job done\n3 4 job done\n5 ERROR no job done\nidle\n");

        var text = await RunAsync(0, "-3", "--file", path, "--drop", await ReadFirstIdAsync(path));

        Assert.StartsWith("""
            // Saves 3 lines and 43 bytes, 91% of 47 bytes.
            // WARNING: This stage drops errors: it matches 1 line at that level or above.
            // WARNING: This stage also matches 1 line of other patterns.
            // WARNING: This stage also matches 1 line outside your filter.
            stage.drop {
            """, text, StringComparison.Ordinal);
        Assert.Contains("<*> ERROR no job done", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sampling_stage_saves_the_share_that_it_does_not_keep()
    {
        var path = Write("app.log", string.Concat(Enumerable.Repeat("tick\nidle\n", 2000)));

        using var answer = JsonDocument.Parse(
            await RunAsync(0, "--file", path, "--sample", await ReadFirstIdAsync(path), "--keep", "0.25", "--json"));

        Assert.InRange(answer.RootElement.GetProperty("effect").GetProperty("saved_lines").GetInt32(), 1400, 1600);
    }

    [Theory]
    [InlineData("--drop")]
    [InlineData("--keep", "0.000000000001", "--sample")]
    public async Task The_printed_stage_loads_and_treats_log_text_as_text(params string[] options)
    {
        const string line = "say `\" } stage.drop { |.* \\ ${HOME} {{ .Value }} \u202E 数据 /* (";
        var path = Write("app.log", line);
        var stage = await RunAsync(0, ["--file", path, .. options, await ReadFirstIdAsync(path)]);

        await AssertKeepsAsync(stage, [line, "say more"], ["say more"]);
    }

    [Theory]
    [InlineData("""{"method": "GET", "path": "PATH", "status": CODE, "event": "http.request"MORE}""", ", \"by\": 7")]
    [InlineData("""{"req":{"url":"PATH"MORE},"res":{"statusCode":CODE},"msg":"done"}""", ",\"from\":\"/health\"")]
    [InlineData("""{"request":"GET PATH HTTP/1.1","status":"CODE","agent":"MORE"}""", "kube probe")]
    [InlineData("""{"requestUrl":"https://shop.example:8443PATH"MORE,"DownstreamStatus":CODE}""", ",\"a\":1")]
    [InlineData("""{"msg":"done",LONG"uri":"PATH","a":"b"MORE,"status":CODE}""", ",\"c\":1")]
    [InlineData("level=info msg=done http.path=PATHMORE status_code=CODE", " user=ann")]
    [InlineData("10.0.0.1 \"GET PATH HTTP/1.1\" CODE 5MORE", " curl")]
    public async Task The_stage_for_a_health_check_drops_those_lines_and_no_others(string format, string optional)
    {
        string Format(string path, string status, int number) => new StringBuilder(format).Replace("PATH", path)
            .Replace("CODE", status).Replace("MORE", number % 3 == 0 ? optional : "")
            .Replace("LONG", string.Concat(Enumerable.Repeat("\"header\":\"value\",", 40))).ToString();
        var paths = "/ /healthz /health/7 /health/db /api/health /cart?next=/health".Split(' ')
            .Concat(Enumerable.Range('a', 26).Select(letter => $"/x{(char)letter}"));
        string[] kept = [Format("/health", "503", 0), .. paths.Select((path, i) => Format(path, "200", i))];
        string[] lines = [.. Enumerable.Range(0, 20).Select(i => Format("/health", "200", i)), .. kept];
        var log = Write("access.log", string.Join('\n', lines));

        var stage = await RunAsync(0, "--file", log, "--drop", await ReadFirstIdAsync(log));

        Assert.DoesNotContain("WARNING", stage, StringComparison.Ordinal);
        await AssertKeepsAsync(stage, lines, kept);
    }

    [Theory]
    [InlineData("--ids requires --file", "--ids")]
    [InlineData("--file cannot be combined with --since", "--file", "a", "--since", "1h")]
    [InlineData("--keep must be above 0 and below 1", "--file", "a", "--sample", "1", "--keep", "10")]
    [InlineData("cannot read no-such.log", "--file", "no-such.log")]
    public async Task Mistakes_are_explained(string message, params string[] arguments)
    {
        await RunAsync(2, arguments);

        Assert.Contains(message, Errors.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-16le", "")]
    [InlineData("utf-16be", "")]
    [InlineData("utf-32le", "")]
    [InlineData("utf-32be", "zlib")]
    [InlineData("utf-16le", "gzip")]
    [InlineData("utf-8", "gzip")]
    [Trait("Kind", "Slow")]
    public async Task Encoded_and_compressed_files_give_the_result_of_the_plain_file(string encoding, string packing)
    {
        var text = string.Concat(Enumerable.Range(0, 5000).Select(number => $"disk {number} \U0001F4A5 full\r\nok\n"));
        var (plain, other) = (Write("plain.log", text), Write("other.log", ""));
        await using (var file = File.Create(other))
        await using (Stream packed = packing == "gzip" ? new GZipStream(file, CompressionLevel.Fastest)
            : packing == "zlib" ? new ZLibStream(file, CompressionLevel.Optimal) : file)
            await packed.WriteAsync(Encoding.GetEncoding(encoding).GetBytes($"\ufeff{text}\0\0\0"));

        Assert.Equal(await RunAsync(0, "--file", plain), await RunAsync(0, "--file", other));
        Assert.Equal(await RunAsync(0, "--file", plain, "--ids"), await RunAsync(0, "--file", other, "--ids"));
    }

    [Theory]
    [InlineData(0, "disk is full",
        "425a6839314159265359374f5c2f000001d18000104000052c0a00200021a0c9908326239bd2115209e2ee48a70a1206e9eb85e0")]
    [InlineData(0, "BZh9 is text", "425a683920697320746578740a")]
    [InlineData(0, "is text", "785e20697320746578740a")]
    [InlineData(0, "is text", "000000697320746578740a0000")] // after a truncation
    [InlineData(0, "is text", "6973207465787420fc0a")] // Latin-1
    [InlineData(0, "is text", "697320746578742001610a")]
    [InlineData(2, "corrupt or incomplete", "1f8b08000000000002034bc92cce56c82c56482bcd")]
    [InlineData(2, "not text", "fd377a585a000004")]
    [InlineData(2, "not text", "28b52ffd0458")]
    [InlineData(2, "not text", "04224d186440a70300008061620a")]
    [InlineData(2, "not text", "504b03041400")]
    [InlineData(2, "not text", "6100620063000a00")]
    [InlineData(2, "not text", "006100620063000a")]
    public async Task The_first_bytes_decide_whether_a_file_is_read_or_rejected(int exitCode, string text, string bytes)
    {
        var path = Write("app.log", "");
        await File.WriteAllBytesAsync(path, Convert.FromHexString(bytes));

        var output = await RunAsync(exitCode, "--file", path);

        Assert.Contains(text, exitCode == 0 ? output : Errors.ToString(), StringComparison.Ordinal);
    }

    private async Task AssertKeepsAsync(string stage, string[] lines, string[] kept)
    {
        Write("config.alloy", $$"""
            loki.process "app" {
              forward_to = [loki.echo.seen.receiver]
            {{stage}}
            }

            loki.echo "seen" { }
            """);
        var tests = Write("config.test.yaml", $$"""
            component: loki.process.app
            labels: {app: shop}
            tests:
              - name: only the pattern is dropped
                lines: {{JsonSerializer.Serialize(lines)}}
                expect: {{JsonSerializer.Serialize(kept.Select(line => new { line }))}}
            """);

        Assert.True(await InvokeAsync([TestCommand.Create()], "test", tests) == 0, $"{Output}{Errors}");
    }

    private async Task<string> ReadFirstIdAsync(string path) =>
        (await RunAsync(0, "--file", path, "--ids")).Split('\n')[0];

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        var code = await InvokeAsync([PatternsCommand.Create()], ["patterns", .. arguments]);
        Assert.True(code == exitCode, $"exit code {code}: {Output}{Errors}");
        return Output.ToString().TrimEnd();
    }
}
