using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.OlderNodes;

/// <summary>Extracts fault kinds and commands from the HTTP error texts of nodes of 0.8.0 and earlier, which send
/// neither.</summary>
internal static partial class OlderResponses
{
    /// <returns>Null unless a node without a store has rejected a push.</returns>
    public static FaultKind? FindPushFailure(int status, string text) =>
        status == 404 && text.Contains("--store.enabled", StringComparison.Ordinal)
            ? EndpointFaults.StoreDisabled : null;

    public static IEnumerable<string> ListCommands(string text) =>
        Marked().Matches(text).Select(command => command.Groups[1].Value);

    [GeneratedRegex("`(weir [^`]+)`")]
    private static partial Regex Marked();
}
