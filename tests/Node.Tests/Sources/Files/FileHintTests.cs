using System.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Sources.Files;

public sealed class FileHintTests
{
    [Theory]
    [InlineData("latin1", "invalid UTF-8")]
    [InlineData("utf-16le", "UTF-16 without a byte order mark")]
    public async Task A_log_in_another_encoding_gets_a_hint(string encoding, string hint)
    {
        await using var files = new FileSourceFixture();
        File.WriteAllBytes(files.PathOf("a.log"), Encoding.GetEncoding(encoding).GetBytes("Gr\u00fc\u00dfe\n"));

        await files.StartAsync("a.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Degraded, "the hint");

        Assert.StartsWith(files.PathOf("a.log"), files.Host.Health.Message, StringComparison.Ordinal);
        Assert.Contains(hint, files.Host.Health.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_glob_that_matches_nothing_is_named_until_a_file_appears()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };
        await files.StartAsync("*.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Degraded, "the hint");
        var hint = files.Host.Health.Message;

        files.Write("a.log", "one\n");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Healthy, "that the hint is gone");

        Assert.Contains("*.log matches no file", hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bytes_that_wait_for_a_line_end_get_a_hint_until_it_comes()
    {
        await using var files = new FileSourceFixture(inotify: false);
        files.Timings = files.Timings with { LineEndPatience = TimeSpan.Zero };
        files.Write("a.log", "one\rtwo\r");
        await files.StartAsync("a.log");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Degraded, "the hint");
        var hint = files.Host.Health.Message;

        files.Write("a.log", "\n");
        await files.Host.UntilAsync(() => files.Host.Health.State == HealthState.Healthy, "that the hint is gone");

        Assert.Contains("last line is incomplete", hint, StringComparison.Ordinal);
    }
}
