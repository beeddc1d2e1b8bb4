using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Writers.Paths;

internal static class PathChecks
{
    /// <summary>Runs <c>weir cluster check</c> until it has this result. A loaded machine can fail a handshake.
    /// </summary>
    /// <param name="critical">The writers whose loss stops some delivery.</param>
    public static Task ChecksAsync(this FleetNode node, int exitCode, params FleetNode[] critical) =>
        Eventually.SeeAsync("the verdict", () => node.AskAsync("cluster", "check", "--json"), result =>
            result.ExitCode == exitCode && JsonNode.Parse(result.Output)!["critical_writers"]!.AsArray()
                .Select(name => $"{name}").SequenceEqual(critical.Select(writer => writer.Name)));

    /// <returns>The overview, once it has a problem or a note with this code.</returns>
    public static Task<string> ReportsAsync(this FleetNode node, string code) => Eventually.SeeAsync(
        $"{code} on {node.Name}", async () => (await node.GetAsync("/api/v1/overview")).Text,
        overview => overview.Contains($"\"{code}\"", StringComparison.Ordinal));
}
