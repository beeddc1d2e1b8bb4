using Weir.Node.OperatingSystem;

namespace Weir.Node.Operate.Requests;

/// <param name="BuiltIn">The running configuration as the text of a file. Null unless the node runs the built-in
/// configuration.</param>
internal sealed record BuiltInAnswer(string? BuiltIn);

/// <summary>Explains how to change the configuration of a node that runs the built-in one, and so has no file to
/// edit.</summary>
internal static class BuiltInHint
{
    public const string Path = "/api/v1/configuration?built_in=true";

    private const string Variables = $"{WeirVariables.LokiUrl}, {WeirVariables.LokiTenant}, {WeirVariables.LokiUser} "
        + $"and {WeirVariables.LokiPassword} set its endpoint; Compose has them in .env. To change another setting";

    /// <summary>Prints the hint to stderr, so that piped output is unchanged.</summary>
    public static async Task PrintAsync(AdminClient client, CancellationToken cancel)
    {
        try
        {
            var answer = await client.GetAsync<BuiltInAnswer>(Path, cancel);
            if (answer.BuiltIn is null) return;
            var advice = answer.BuiltIn.Contains(WeirVariables.LokiUrl, StringComparison.Ordinal)
                ? Variables : "To change a setting";
            (client.Screen with { Output = client.Errors }).WriteWrapped(
                $"This node has no configuration file. {advice}, save the output of "
                + $"{client.Screen.Suggest("weir config export")} as config.alloy, and add config.alloy "
                + "--store.enabled to `weir run`. For Compose, docs/compose.md has the steps.");
        }
        catch (AdminRefusalException)
        {
            // Print no hint. A read-only token cannot see the configuration, and its holder does not edit it.
        }
    }
}
