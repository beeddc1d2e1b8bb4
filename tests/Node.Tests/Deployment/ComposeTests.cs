using System.Text.RegularExpressions;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.Deployment;

/// <summary>What <c>deploy/compose</c> and <c>deploy/kubernetes</c> ship has to load as it stands.</summary>
public sealed partial class ComposeTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "deploy");

    // Made by init.sh.
    private static readonly string[] Made = ["./token"];

    public static TheoryData<string> Configurations => [.. Files("*.alloy")];

    public static TheoryData<string> ComposeFiles => [.. Files("compose.yaml")];

    public static TheoryData<string> ComposeFilesWithExporters =>
        [.. Files("compose.yaml").Except(["compose/tenants/compose.yaml", "compose/standalone/compose.yaml"])];

    [Theory]
    [MemberData(nameof(Configurations))]
    public void Every_configuration_loads(string path)
    {
        var read = new ConfigurationReader(Stability.GenerallyAvailable, new ConfigurationFormat(IsPromtail: false))
            .ReadPath(Path.Combine(Folder, path));

        Assert.Empty(read.Errors);
        Assert.NotEmpty(read.Plans!);
    }

    [Theory]
    [MemberData(nameof(ComposeFiles))]
    public void Every_file_that_a_service_mounts_is_there(string path)
    {
        var file = Path.Combine(Folder, path);

        var mounted = Mount().Matches(File.ReadAllText(file)).Select(match => match.Groups[1].Value).Except(Made);

        Assert.All(mounted, name => Assert.True(
            Path.Exists(Path.Combine(Path.GetDirectoryName(file)!, name)), $"{path} mounts {name}"));
    }

    [Theory]
    [MemberData(nameof(ComposeFilesWithExporters))]
    public void Exporters_see_the_host_and_Prometheus_takes_what_they_say(string path)
    {
        var compose = File.ReadAllText(Path.Combine(Folder, path));

        Assert.Contains("- /:/rootfs:ro", compose, StringComparison.Ordinal);
        Assert.Contains("- /sys:/sys:ro", compose, StringComparison.Ordinal);
        Assert.Contains("--web.enable-remote-write-receiver", compose, StringComparison.Ordinal);
    }

    [Fact]
    public void The_single_node_keeps_lines_for_its_own_Logs_screen() => Assert.Matches(
        @"(?m)^ +- --store\.copy=", File.ReadAllText(Path.Combine(Folder, "compose", "single", "compose.yaml")));

    private static IEnumerable<string> Files(string pattern) =>
        new[] { "compose", "kubernetes", "package" }
            .SelectMany(name =>
                Directory.EnumerateFiles(Path.Combine(Folder, name), pattern, SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Folder, file)).Order(StringComparer.Ordinal);

    [GeneratedRegex(@"[""\s](\.{1,2}/[^:\s""]+):/")]
    private static partial Regex Mount();
}
