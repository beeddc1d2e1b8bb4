using Weir.Node.Platform;

namespace Weir.Node.Operations.Requests;

/// <param name="BuiltIn">The running configuration as a file; null unless it is the built-in one.</param>
internal sealed record BuiltInAnswer(string? BuiltIn);

/// <summary>Completes advice to change the configuration, on a node that has no file to edit.</summary>
internal static class BuiltInHint
{
    public const string Path = "/api/v1/configuration?built_in=true";

    private const string Variables = $"{WeirVariables.LokiUrl}, {WeirVariables.LokiTenant}, {WeirVariables.LokiUser} "
        + $"and {WeirVariables.LokiPassword} set its endpoint; Compose has them in .env. To change another setting";

    /// <summary>On stderr, so that piped output stays as it is.</summary>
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
            // A reader token cannot see the configuration, and its holder does not edit it.
        }
    }
}
