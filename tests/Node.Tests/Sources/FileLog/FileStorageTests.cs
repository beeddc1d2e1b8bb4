using Weir.Node.Sources;
using Weir.Node.Sources.FileLog;
using Weir.Node.Tests.Wiring;

namespace Weir.Node.Tests.Sources.FileLog;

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
    [InlineData("directory = \"FOLDER/own\"", "own/receiver_filelog_pods", "does not read Alloy's offsets")]
    [InlineData("", "otelcol.storage.file.s/exporter_otlp_out_logs", "does not send the data in Alloy's queue")]
    public async Task What_Alloy_has_left_is_named_in_the_log(string body, string file, string warning)
    {
        await using var graph = new ConfiguredGraph();
        graph.Makers["otelcol.storage.file"] = host => new FileStorage(host, new AlloyStorage(graph.Folder));
        Directory.CreateDirectory(Path.Combine(graph.Folder, Path.GetDirectoryName(file)!));
        var path = graph.Write(file, "a database");

        await graph.LoadAsync($"otelcol.storage.file \"s\" {{ {body} }}");

        Assert.EndsWith($"file={path}", await graph.Log.SeenAsync(warning), StringComparison.Ordinal);
    }
}
