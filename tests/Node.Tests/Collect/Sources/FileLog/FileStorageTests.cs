using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.FileLog;
using Weir.Node.Tests.Application.Wiring;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

public sealed class FileStorageTests
{
    [Fact]
    public async Task A_queue_takes_the_handler_and_the_folder_is_warned_of_and_not_made()
    {
        await using var graph = new ConfiguredGraph();
        const string Text = """
            otelcol.storage.file "queue" {
              directory        = "FOLDER/queue"
              create_directory = true
              compaction { on_start = true }
            }
            otelcol.exporter.otlphttp "out" {
              client { endpoint = "http://127.0.0.1:1" }
              sending_queue { storage = otelcol.storage.file.queue.handler }
            }
            """;

        await graph.LoadAsync(Text);

        Assert.Contains("otelcol.exporter.otlphttp.out", graph.Ids);
        Assert.Contains(graph.Read(Text).Findings,
            finding => finding.Message.Contains("in its spool, not in this folder", StringComparison.Ordinal));
        Assert.Empty(Directory.GetFileSystemEntries(graph.Folder));
    }

    [Theory]
    [InlineData("directory = \"FOLDER/own\"", "own", "queue-full", true)]
    [InlineData("", "otelcol.storage.file.s", "queue-full", true)]
    [InlineData("", "otelcol.storage.file.s", "queue-sent", false)]
    public async Task A_queue_that_Alloy_has_not_sent_is_named_in_the_log(
        string body, string folder, string database, bool isNamed)
    {
        await using var graph = new ConfiguredGraph();
        graph.Makers["otelcol.storage.file"] = host => new FileStorage(host, new AlloyStorage(graph.Folder));
        var path = Path.Combine(graph.Folder, folder, "exporter_otlp_out_logs");
        AlloyDatabase.Unpack(database, path);

        await graph.LoadAsync($"otelcol.storage.file \"s\" {{ {body} }}");

        Assert.Equal(isNamed, graph.Log.Lines.Any(line => line.EndsWith($"file={path}", StringComparison.Ordinal)));
    }
}
