using System.CommandLine;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Sources;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Protocol.Batches;

namespace Weir.Node.Tests.Application.Switching.Takeover;

/// <summary>Positions on their way back to Promtail.</summary>
public sealed class PositionsCommandTests : CommandTrial
{
    private const string Container = "4f66ad9a1b2c3d4e5f60718293a4b5c6d7e8f90a1b2c3d4e5f60718293a4b5c6";

    [Fact]
    public void The_newest_content_of_a_path_counts_and_of_two_readers_the_one_behind()
    {
        var written = PositionsText.OfPromtail(
        [
            Of("loki.source.file.app", "/var/log/a \"b\".log@0@3", 900),
            Of("loki.source.file.app", "/var/log/a \"b\".log@0@4", 120),
            Of("loki.source.file.app", "/var/log/a \"b\".log@1@4", 80),
            Of("loki.source.file.app", "/var/log/x@y@0@0", 7),
            Of("loki.source.docker.all", Container, 1_797_641_358_992_827_500),
            Of("loki.source.docker.all", "watched-since", 1_797_641_358_992_827_500),
            Of("loki.source.journal.system", "journal", 12, "1 12 0 s=ab;i=c "),
            Of("loki.write.default", "endpoint 0", 0, "loki:3100"),
        ]);

        var read = new LegacyPositions();
        read.Parse(written.Split('\n'));
        Assert.Null(read.Damage);
        Assert.Equal(7, read.Find("/var/log/x@y"));
        Assert.Equal("1797641358", read.FindCursor($"cursor-{Container}"));
        Assert.Equal("s=ab;i=c", read.FindCursor("cursor-system"));
        Assert.Contains("  \"/var/log/a \\u0022b\\u0022.log\": \"80\"\n", written, StringComparison.Ordinal);
        Assert.Equal(5, written.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public void Alloy_finds_its_positions_by_their_labels()
    {
        SourcePosition[] containers = [Of("loki.source.docker.all", Container, 1_797_641_358_992_827_500)];
        SourcePosition[] journal = [Of("loki.source.journal.system", "journal", 12, "1 12 0 s=ab;i=c ")];
        var labels = new Dictionary<string, string> { [Container] = "{__meta_docker_container_name=\"/a\"}" };

        var (first, second) = (PositionsText.OfAlloy(containers, labels), PositionsText.OfAlloy(journal, labels));

        Assert.Equal(
            $"positions:\n  ? path: \"cursor-{Container}\"\n"
            + "    labels: \"{__meta_docker_container_name=\\u0022/a\\u0022}\"\n  : \"1797641358\"\n", first);
        Assert.Equal(
            "positions:\n  ? path: \"cursor-loki.source.journal.system\"\n    labels: \"\"\n  : \"s=ab;i=c\"\n",
            second);
        Assert.Equal("positions: {}\n", PositionsText.OfAlloy(containers, new Dictionary<string, string>()));
    }

    [Fact]
    public async Task A_running_node_keeps_them()
    {
        var storage = Folder.CreateSubdirectory("state/spool");
        await File.WriteAllTextAsync(Path.Combine(storage.FullName, SpoolSchema.FileName), "");
        using var running = SpoolLock.Take(storage.FullName);

        var code = await AskAsync(storage.Parent!.FullName);

        Assert.Equal(ExitCodes.Failed, code);
        Assert.Contains("in use by another weir process: stop that one", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_without_a_spool_is_named()
    {
        var code = await AskAsync(Folder.FullName);

        Assert.Equal(ExitCodes.Failed, code);
        Assert.Contains($"{Folder.FullName}/spool is not a spool", Errors.ToString(), StringComparison.Ordinal);
    }

    private Task<int> AskAsync(string storage) =>
        InvokeAsync(new RootCommand { PositionsCommand.Create() }, "positions", "--storage.path", storage);

    private static SourcePosition Of(string component, string key, long offset, string context = "") =>
        new(new SourceKey(component, key), offset, context);
}
