using System.Text.RegularExpressions;

namespace Weir.Routing.Cluster.OlderNodes;

/// <summary>Nodes of 0.7.0 and earlier send a remedy without the list of its commands.</summary>
internal static partial class OlderRemedies
{
    /// <returns>The commands in the remedy, except those followed by "on" and the node where they must run.</returns>
    public static IReadOnlyList<string> ListCommands(string remedy) =>
        [.. Unplaced().Matches(remedy).Select(command => command.Groups[1].Value)];

    [GeneratedRegex(@"`(weir [^`]+)`(?! \(?on )")]
    private static partial Regex Unplaced();
}
