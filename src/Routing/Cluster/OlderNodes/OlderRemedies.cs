using System.Text.RegularExpressions;

namespace Weir.Routing.Cluster.OlderNodes;

/// <summary>Finds the commands in a remedy's text, for nodes of 0.7.0 and earlier, which do not send them as a
/// list.</summary>
internal static partial class OlderRemedies
{
    /// <returns>The commands in the remedy, except those followed by "on" and the node where they must run.</returns>
    public static IReadOnlyList<string> ListCommands(string remedy) =>
        [.. Unplaced().Matches(remedy).Select(command => command.Groups[1].Value)];

    [GeneratedRegex(@"`(weir [^`]+)`(?! \(?on )")]
    private static partial Regex Unplaced();
}
