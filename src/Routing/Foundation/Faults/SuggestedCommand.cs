using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Faults;

/// <summary>What a command acts on, which decides the options that it needs.</summary>
internal enum CommandScope : byte
{
    /// <summary>Files on the machine where it runs. It takes no node address.</summary>
    Machine,

    /// <summary>Only the node that it asks.</summary>
    Node,

    /// <summary>The cluster of the node that it asks.</summary>
    Cluster,

    /// <summary>The same, and <c>--tenant</c> limits what it shows.</summary>
    Tenant,
}

/// <summary>A <c>weir</c> command in a remedy or a hint. <see cref="CallerOptions"/> renders it for its reader.
/// </summary>
/// <param name="Line">Such as <c>weir lanes resume</c>. Add values with <see cref="With"/>, which quotes them.</param>
internal sealed partial record SuggestedCommand(string Line)
{
    public CommandScope Scope => ShellWord.Split(Line).Skip(1).ToArray() switch
    {
        ["reload" or "doctor" or "support" or "health"] or ["status", "--tree"] => CommandScope.Node,
        ["logs" or "errors" or "patterns" or "series" or "services", ..] or ["alerts", "try", ..] =>
            CommandScope.Tenant,
        ["status" or "top" or "nodes" or "shards" or "lanes" or "drain" or "tenants" or "tail", ..]
            or ["ledger" or "audit" or "deadletters" or "alerts" or "config", ..]
            or ["cluster", "check" or "hosts" or "history" or "revoke" or "forget" or "tokens" or "limit", ..] =>
            CommandScope.Cluster,
        _ => CommandScope.Machine,
    };

    /// <summary>Reads the commands that a plain-text message of the API marks with backticks.</summary>
    public static IEnumerable<string> ListMarked(string message) =>
        Marked().Matches(message).Select(command => command.Groups[1].Value);

    public SuggestedCommand With(params IEnumerable<string> arguments) =>
        new(string.Join(' ', arguments.Select(ShellWord.Quote).Prepend(Line)));

    /// <summary>Adds nothing without a value, or if the command has that option.</summary>
    public SuggestedCommand WithOption(string name, string? value) =>
        string.IsNullOrEmpty(value) || ShellWord.Split(Line).Contains(name) ? this : With(name, value);

    /// <summary>As it appears in a sentence.</summary>
    public override string ToString() => $"`{Line}`";

    [GeneratedRegex("`(weir [^`]+)`")]
    private static partial Regex Marked();
}
