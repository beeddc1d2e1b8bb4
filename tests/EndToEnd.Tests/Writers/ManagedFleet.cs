using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Writes and applies configuration folders for the hosts of a <see cref="TrialFleet"/>.</summary>
internal static class ManagedFleet
{
    public static void Manage(this FleetNode host)
    {
        host.Flags.Add("--cluster.managed");
        host.Variables.Add($"NODE={host.Name}");
    }

    /// <summary>The hosts start with their local files.</summary>
    public static async Task StartManagedAsync(this TrialFleet fleet, int writers, int hosts)
    {
        await fleet.GrowAsync(writers, hosts);
        foreach (var host in fleet.Hosts) host.Manage();
        await fleet.StartAsync(writers, hosts);
        foreach (var writer in fleet.Writers) await writer.SeeHostsAsync("current", hosts);
    }

    /// <summary>One file for all hosts, with the sources of their local files. It adds the label
    /// <c>version</c>.</summary>
    public static string Describe(this TrialFleet fleet, string version) =>
        fleet.DescribeFiles("\" + sys.env(\"NODE\") + \"")
        + $"loki.write \"default\" {{\n  external_labels = {{ version = \"{version}\" }}\n}}\n";

    /// <returns>A new folder with this file.</returns>
    public static string WriteFolder(this TrialFleet fleet, string text, string name = "default.alloy")
    {
        var folder = Directory.CreateDirectory(Path.Combine(fleet.Folder, $"configs-{Guid.NewGuid():N}")).FullName;
        File.WriteAllText(Path.Combine(folder, name), text);
        return folder;
    }

    /// <summary>Applies it through the newest writer.</summary>
    public static Task<CommandResult> ApplyAsync(
        this TrialFleet fleet, string text, string trial = "0s", params string[] flags) =>
        fleet.Writers[^1].AskAsync(["config", "apply", fleet.WriteFolder(text), "--trial", trial, .. flags]);

    public static Task SeeCodeAsync(this FleetNode node, string code) => Eventually.SeeAsync(
        $"{node.Name} reports {code}", () => node.GetAsync("/api/v1/overview"),
        answer => answer.Text.Contains($"\"{code}\"", StringComparison.Ordinal));

    public static Task SeeHostsAsync(this FleetNode writer, string state, int count) => Eventually.SeeAsync(
        $"{writer.Name} shows {count} hosts as {state}", () => writer.GetAsync("/api/v1/config"),
        answer => (int?)JsonNode.Parse(answer.Text)!["counts"]![state] == count);

    /// <summary>Expects that a new line of each host arrives with this version; null expects none.</summary>
    public static async Task ExpectVersionAsync(
        this TrialFleet fleet, string? version, params IReadOnlyList<FleetNode> hosts)
    {
        await fleet.Lines.FlowAsync(hosts);
        foreach (var host in hosts)
        {
            var last = fleet.Sinks[0].Arrivals.Last(one => one.Line.Split(' ')[0] == host.Name);
            if (version is null) Assert.DoesNotContain("version=", last.Stream);
            else Assert.Contains($"version=\"{version}\"", last.Stream);
        }
    }

    /// <summary>Expects each line exactly once. The order is not checked: a new version starts a new stream.</summary>
    public static async Task ExpectEachLineOnceAsync(this TrialFleet fleet)
    {
        await fleet.Lines.ArrivedAsync();
        Assert.All(fleet.Sinks, sink => Assert.Equal(
            (fleet.Lines.Count, fleet.Lines.Count),
            (sink.Count, sink.Arrivals.DistinctBy(one => (one.Tenant, one.Line)).Count())));
    }
}
