using System.Diagnostics;
using System.Text;
using Weir.Node.Collect.Discovery;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.Operate.Configuration.Modules;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Discovery;

public sealed class FileTargetsTests
{
    private const string Configuration = """
        discovery.file "d" {
          files            = ["FOLDER/*.json", "FOLDER/one.yml"]
          refresh_interval = "50ms"
        }
        discovery.relabel "r" { targets = discovery.file.d.targets }
        """;

    private static IEnumerable<string> Addresses(RunningModules rig)
    {
        var exports = (Routing.Pipeline.Relabeling.DiscoveryRelabelExports)rig["discovery.relabel.r"].Exports!;
        return exports.Output.Select(target =>
            $"{target["__address__"]} {Path.GetFileName(target["__meta_filepath"])}");
    }

    [Fact]
    public async Task Targets_of_all_files_reach_those_who_refer_to_them_and_follow_changes()
    {
        await using var rig = new RunningModules();
        rig.Write("a.json", """[{"targets": ["a:1"]}]""");
        rig.Write("one.yml", "- targets: [y:1]\n");
        var errors = await rig.LoadAsync(Configuration);
        await rig.UntilAsync("both files", () => Addresses(rig).Count() == 2);
        var first = Addresses(rig).ToList();

        rig.Write("b.json", """[{"targets": ["b:1", "b:2"]}]""");
        await rig.UntilAsync("the new file", () => Addresses(rig).Count() == 4);
        File.Delete(Path.Combine(rig.Folder, "a.json"));
        await rig.UntilAsync("the deleted file is gone", () => Addresses(rig).Count() == 3);

        Assert.Empty(errors);
        Assert.Equal(["a:1 a.json", "y:1 one.yml"], first);
        Assert.Equal(["b:1 b.json", "b:2 b.json", "y:1 one.yml"], Addresses(rig));
    }

    [Theory]
    [InlineData("a.json")]
    [InlineData("*.json")]
    public async Task A_folder_that_cannot_be_read_keeps_its_targets_until_it_is_deleted(string name)
    {
        await using var rig = new RunningModules();
        var real = Directory.CreateDirectory($"{rig.Folder}/real").FullName;
        rig.Write("real/a.json", """[{"targets": ["a:1"]}]""");
        rig.Write("one.yml", "- targets: [y:1]\n");
        File.CreateSymbolicLink($"{rig.Folder}/link", real);
        await rig.LoadAsync(Configuration.Replace("*.json", $"link/{name}", StringComparison.Ordinal));
        await rig.UntilAsync("both files", () => Addresses(rig).Count() == 2);

        // Permissions do not stop root, but a link to itself does.
        using var linking = Process.Start("ln", ["-sfn", "link", $"{rig.Folder}/link"]);
        await rig.Log.SeenAsync("discovery.file.d: unhealthy");
        rig.Write("one.yml", "- targets: [y:2]\n");
        await rig.UntilAsync("the other file's change", () => Addresses(rig).Contains("y:2 one.yml"));
        Assert.Contains("a:1 a.json", Addresses(rig));

        File.Delete($"{rig.Folder}/link");
        await rig.UntilAsync("the targets are gone", () => Addresses(rig).Count() == 1);
    }

    [Fact]
    public async Task A_file_that_cannot_be_read_keeps_its_targets_and_the_health_names_it()
    {
        await using var rig = new RunningModules();
        rig.Write("a.json", """[{"targets": ["a:1"]}]""");
        rig.Write("one.yml", "- targets: [y:1]\n");
        await rig.LoadAsync(Configuration);
        await rig.UntilAsync("both files", () => Addresses(rig).Count() == 2);

        rig.Write("a.json", "[{");
        await rig.Log.SeenAsync("discovery.file.d: unhealthy");
        rig.Write("one.yml", "- targets: [y:2]\n");
        await rig.UntilAsync("the other file", () => Addresses(rig).Last() == "y:2 one.yml");

        Assert.True(rig["discovery.file.d"].Health.Has("discovery.file_unusable", "a.json: the text is not valid"));
        Assert.Equal(["a:1 a.json", "y:2 one.yml"], Addresses(rig));
        Assert.Equal(HealthState.Unhealthy, rig["discovery.file.d"].Health.State);
    }

    [Fact]
    public async Task The_files_share_the_memory_and_a_removed_one_frees_its_part()
    {
        await using var rig = new RunningModules();
        rig.Events.Memory = new SourceMemory(heapBytes: 16 << 20); // enough for 5,400 targets
        var list = $$"""[{"targets": [{{string.Join(',', Enumerable.Range(0, 3000).Select(i => $"\"h{i}\""))}}]}]""";
        rig.Write("a.json", list);
        rig.Write("b.json", list);
        rig.Write("one.yml", "- targets: [y:1]\n");

        await rig.LoadAsync(Configuration);

        await rig.UntilAsync("a refusal", () => rig["discovery.file.d"].Health.Has("component.memory_limit"));
        Assert.Single(rig["discovery.file.d"].Health.Faults);
        await rig.UntilAsync("the other files", () => Addresses(rig).Count() == 3001);
        Assert.Equal("h0 a.json", Addresses(rig).First());
        File.Delete(Path.Combine(rig.Folder, "a.json"));
        await rig.UntilAsync("the second file", () => Addresses(rig).First() == "h0 b.json");
        await rig.UntilAsync("health", () => rig["discovery.file.d"].Health.State == HealthState.Healthy);
    }

    [Fact]
    public async Task Targets_of_a_file_that_is_removed_end()
    {
        await using var rig = new RunningModules();
        rig.Write("a.json", """[{"targets": ["a:1"]}]""");
        rig.Write("one.yml", "- targets: [y:1]\n");
        await rig.LoadAsync(Configuration);
        await rig.UntilAsync("both files", () => Addresses(rig).Count() == 2);

        File.Delete(Path.Combine(rig.Folder, "one.yml"));
        await rig.UntilAsync("one file", () => Addresses(rig).Count() == 1);

        Assert.Equal(["a:1 a.json"], Addresses(rig));
    }

    [Fact]
    public async Task Files_are_read_again_at_each_interval()
    {
        using var folder = new HostTree().With("a.json", "[]");
        var (time, options) = (new ManualTime(), ComponentText.Read<FileTargetsOptions>($$"""
            discovery.file "d" {
              files            = ["{{folder.Root}}/a.json"]
              refresh_interval = "2s"
            }
            """));
        var host = new RecordingHost("discovery.file.d", time);
        using var watches = new FileWatches(host.Log);
        await using var running = await RunningComponent.StartAsync(new FileTargets(host, watches), options);

        Assert.InRange((await RunningComponent.RestOfPollAsync(host, time)).TotalSeconds, 1, 2);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16le")]
    public async Task Values_are_read_as_people_write_and_save_them(string encoding)
    {
        await using var rig = new RunningModules();
        File.WriteAllText(Path.Combine(rig.Folder, "one.yml"), """
            - targets: [y:1, ~]
              labels: &common
                version: 1.10
                agent: 007
                live: True
                zone:
            - targets: [y:2]
              labels: {agent: 0x10, <<: *common}
            """.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
        File.WriteAllText(Path.Combine(rig.Folder, "a.json"),
            """[{"targets": ["a:1"], "labels": {"version": 1.10, "agent": null, "live": true, "zone": ""}}]""",
            Encoding.GetEncoding(encoding));

        await rig.LoadAsync(Configuration);
        await rig.UntilAsync("both files", () => Addresses(rig).Count() == 3);

        var targets = ((Routing.Pipeline.Relabeling.DiscoveryRelabelExports)rig["discovery.relabel.r"].Exports!).Output;
        Assert.Equal(["1.10  true", "1.10 007 True", "1.10 0x10 True"], targets.Select(
            target => $"{target["version"]} {target.GetValueOrDefault("agent")} {target["live"]}"));
    }

    [Theory]
    [InlineData("- targets: [y:1]\n  lables: {a: b}\n", "discovery.content_ignored", "did you mean \"labels\"?")]
    [InlineData("- targets: [y:1] # M\u00fcnchen\n", "discovery.content_ignored", "line 1 has bytes")]
    [InlineData("- targets: [y:1]\n  labels: {a: M\u00fcnchen}\n", "discovery.file_unusable", "line 2 has bytes")]
    [Provokes("discovery.content_ignored", "discovery.file_unusable")]
    public async Task A_mistyped_key_and_Latin_1_are_named(string text, string code, string said)
    {
        await using var rig = new RunningModules();
        File.WriteAllText(Path.Combine(rig.Folder, "one.yml"), text, Encoding.Latin1);

        await rig.LoadAsync(Configuration);

        await rig.UntilAsync(code, () => rig["discovery.file.d"].Health.Has(code, said));
    }

    [Fact]
    public async Task A_pattern_may_match_folders_and_any_ending()
    {
        await using var rig = new RunningModules();
        foreach (var team in new[] { "a", "b", "empty" }) Directory.CreateDirectory($"{rig.Folder}/teams/{team}");
        rig.Write("teams/a/one.json", """[{"targets": ["a:1"]}]""");
        rig.Write("teams/b/two.yml", "- targets: [b:1]\n");
        rig.Write("one.yml", "- targets: [y:1]\n");

        var errors = await rig.LoadAsync(Configuration.Replace("*.json", "teams/*/*", StringComparison.Ordinal));
        await rig.UntilAsync("all files", () => Addresses(rig).Count() == 3);

        Assert.Empty(errors);
        Assert.Equal(["a:1 one.json", "b:1 two.yml", "y:1 one.yml"], Addresses(rig));
    }
}
