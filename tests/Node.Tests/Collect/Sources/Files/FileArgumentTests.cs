using System.IO.Compression;
using System.Text;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Application.Wiring;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>The arguments of <c>loki.source.file</c> and <c>local.file_match</c>, from their text to the lines.
/// </summary>
public sealed class FileArgumentTests : IAsyncLifetime, IDisposable
{
    private readonly ShortTime _time = new();
    private readonly ConfiguredGraph _graph;
    private readonly FileWatches _noNotices = new(new RecordingLog(), enabled: false);

    public FileArgumentTests() => _graph = new ConfiguredGraph(_time);

    private string LogPath => Path.Combine(_graph.Folder, "a.log");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    public void Dispose() => _noNotices.Dispose();

    [Fact]
    public async Task A_file_is_read_in_its_encoding()
    {
        await File.WriteAllBytesAsync(LogPath, Encoding.Latin1.GetBytes("Köln\n"));

        await _graph.LoadAsync(Source("encoding = \"ISO-8859-1\""));

        Assert.Equal(["Köln"], await _graph.Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task A_compressed_file_is_read_in_its_format()
    {
        await using (var packed = new ZLibStream(File.Create(LogPath), CompressionMode.Compress))
            await packed.WriteAsync("line\n"u8.ToArray());

        await _graph.LoadAsync(Source("decompression {\n enabled = true\n format = \"z\"\n}"));

        Assert.Equal(["line"], await _graph.Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task A_compressed_file_is_left_alone_until_its_delay_is_over()
    {
        var time = new ManualTime();
        await using var graph = new ConfiguredGraph(time);
        await using (var packed = new GZipStream(File.Create($"{graph.Folder}/a.log"), CompressionMode.Compress))
            await packed.WriteAsync("line\n"u8.ToArray());
        var start = time.GetUtcNow();

        await graph.LoadAsync(
            Source("decompression {\n enabled = true\n format = \"gz\"\n initial_delay = \"24h\"\n}"));
        await graph.UntilAsync("the line", () =>
        {
            if (graph.Receiver.Lines.Count > 0) return true;
            time.Advance(TimeSpan.FromHours(1));
            return false;
        });

        Assert.True(time.GetUtcNow() - start >= TimeSpan.FromHours(24));
    }

    [Fact]
    public async Task A_stop_does_not_wait_for_the_gap_between_two_scans()
    {
        var graph = new ConfiguredGraph(new ManualTime());
        graph.Write("a.log", "line\n");
        await graph.LoadAsync(Source(""));
        Assert.Equal(["line"], await graph.Receiver.LinesAsync(1));

        await graph.DisposeAsync().AsTask().WaitAsync(Signals.Patience);
    }

    [Fact]
    public async Task A_file_goes_on_at_the_position_of_another_agent()
    {
        _graph.Write("a.log", "old\nnew\n");
        _graph.Write("positions.yaml", "positions:\n  FOLDER/a.log: \"4\"\n");

        await _graph.LoadAsync(Source("legacy_positions_file = \"FOLDER/positions.yaml\""));

        Assert.Equal(["new"], await _graph.Receiver.LinesAsync(1));
        await _graph.MetricsAsync("weir_source_file_legacy_positions_total=1");
    }

    [Theory]
    [InlineData("tail_from_end = true")]
    [InlineData("legacy_positions_file = \"FOLDER/positions.yaml\"\n on_positions_file_error = \"restart_from_end\"")]
    public async Task The_past_of_a_file_may_be_left_out(string arguments)
    {
        _graph.Write("a.log", "old\n");
        _graph.Write("positions.yaml", "positions:\n  FOLDER/a.log: \"damaged\"\n");

        await _graph.LoadAsync(Source(arguments));
        await _graph.MetricsAsync("loki_source_file_read_bytes_total=4");
        await File.AppendAllTextAsync(LogPath, "new\n");

        Assert.Equal(["new"], await _graph.Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task A_file_without_notices_is_polled_between_the_two_periods_and_its_rotation_is_counted()
    {
        WithoutNotices();
        _graph.Write("a.log", "one\n");

        await _graph.LoadAsync(
            Source("file_watch {\n min_poll_frequency = \"3ms\"\n max_poll_frequency = \"17ms\"\n}"));
        await _graph.UntilAsync("both periods", () => _time.WasAsked(6) && _time.WasAsked(17));
        _graph.Write("a.log", "two\n");

        Assert.Equal(["one", "two"], await _graph.Receiver.LinesAsync(2));
        await _graph.MetricsAsync("weir_source_file_rotations_total=1");
    }

    [Theory]
    [InlineData("""
        loki.source.file "s" {
          targets    = [{__path__ = "FOLDER/*.log"}]
          forward_to = [OUT]
          file_match {
            enabled           = true
            sync_period       = "20ms"
            ignore_older_than = "1h"
          }
        }
        """)]
    [InlineData("""
        local.file_match "m" {
          path_targets      = [{__path__ = "FOLDER/*.log"}]
          sync_period       = "20ms"
          ignore_older_than = "1h"
        }
        loki.source.file "s" {
          targets    = local.file_match.m.targets
          forward_to = [OUT]
        }
        """)]
    public async Task Patterns_find_new_files_at_each_period_and_leave_out_old_ones(string text)
    {
        WithoutNotices();
        File.SetLastWriteTimeUtc(_graph.Write("a.log", "old\n"), _time.GetUtcNow().AddHours(-2).UtcDateTime);
        _graph.Write("b.log", "first\n");

        await _graph.LoadAsync(text);
        await _graph.Receiver.LinesAsync(1);
        _graph.Write("c.log", "later\n");
        await _graph.Receiver.UntilAsync("the new file", entries => entries.Any(entry => entry.Line == "later"));

        Assert.Equal(["first", "later"], _graph.Receiver.Lines);
        await _graph.MetricsAsync("loki_source_file_files_active_total=2");
    }

    private static string Source(string arguments) => $$"""
        loki.source.file "s" {
          targets    = [{__path__ = "FOLDER/a.log"}]
          forward_to = [OUT]
          {{arguments}}
        }
        """;

    private void WithoutNotices()
    {
        _graph.Makers["loki.source.file"] = host => new FileSource(host, new MemoryPositions(), _noNotices);
        _graph.Makers["local.file_match"] = host => new LocalFileMatch(host, _noNotices);
    }
}
