using System.Text.RegularExpressions;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operations.Requests;

/// <summary>The options by which a node was reached. Commands in its remedies need them too.</summary>
/// <param name="given">Name and value; null: it was not given.</param>
internal sealed partial class RemedyOptions(params (string Name, string? Value)[] given)
{
    private readonly string _text = string.Concat(
        given.Where(option => option.Value is not null).Select(option => $" {option.Name} {Quote(option.Value!)}"));

    public Problem AddTo(Problem problem) => problem with { Remedy = AddTo(problem.Remedy) };

    public string AddTo(string remedy) => AskingCommand().Replace(remedy, command => $"{command.Value[..^1]}{_text}`");

    public string Complete(string command) => command + _text;

    /// <returns>One word for a shell.</returns>
    public static string Quote(string value) =>
        PlainWord().IsMatch(value) ? value : $"'{value.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Not those that are to run on another host.</summary>
    [GeneratedRegex(
        @"`weir (status|doctor|nodes|shards|lanes|ledger|drain|deadletters|reload|support|tenants|alerts"
        + @"|cluster (forget|check)|audit|logs|tail|errors|patterns|series|services"
        + @"|config (apply|history|resume|rollback))\b[^`]*`(?! \(?on )")]
    private static partial Regex AskingCommand();

    [GeneratedRegex(@"^[\w./:@-]+$")]
    private static partial Regex PlainWord();
}
