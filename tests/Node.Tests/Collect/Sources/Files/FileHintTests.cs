using System.Text;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FileHintTests
{
    [Theory]
    [InlineData("latin1", "file.invalid_bytes")]
    [InlineData("utf-16le", "file.utf16")]
    [Provokes("file.invalid_bytes", "file.utf16")]
    public async Task A_log_in_another_encoding_gets_a_hint(string encoding, string code)
    {
        await using var files = new FileSourceFixture();
        File.WriteAllBytes(files.PathOf("a.log"), Encoding.GetEncoding(encoding).GetBytes("Gr\u00fc\u00dfe\n"));

        await files.StartAsync("a.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Degraded, "the hint");

        Assert.Equal(files.PathOf("a.log"), (await files.UntilFaultAsync(code)).Subject);
    }

    [Fact]
    [Provokes("file.no_match")]
    public async Task A_glob_that_matches_nothing_is_named_until_a_file_appears()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };
        await files.StartAsync("*.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Degraded, "the hint");
        var codes = files.Host.Codes;

        files.Write("a.log", "one\n");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Healthy, "that the hint is gone");

        Assert.Equal(["file.no_match"], codes);
    }

    [Fact]
    [Provokes("file.line_incomplete")]
    public async Task Bytes_that_wait_for_a_line_end_get_a_hint_until_it_comes()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Timings = files.Timings with { LineEndPatience = TimeSpan.Zero };
        files.Write("a.log", "one\rtwo\r");
        await files.StartAsync("a.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Degraded, "the hint");
        var codes = files.Host.Codes;

        files.Write("a.log", "\n");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Healthy, "that the hint is gone");

        Assert.Equal(["file.line_incomplete"], codes);
    }

    [Fact]
    [Provokes("file.archive_corrupt")]
    public async Task A_file_in_another_format_than_the_configured_one_is_reported()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with
        {
            Decompression = new() { Enabled = true, Format = CompressionFormat.Gzip },
        };
        files.Write("a.gz", "this is plain text\n");

        await files.StartAsync("a.gz");

        await files.Host.UntilCodesAsync("file.archive_corrupt");
    }

    [Theory]
    [InlineData("")]
    [InlineData("/logs/{a")]
    [Provokes("file.target_invalid")]
    public async Task A_target_without_a_valid_path_is_reported(string path)
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };

        await files.StartAsync([FileSourceFixture.Target(path)]);

        await files.Host.UntilCodesAsync("file.target_invalid");
    }
}
