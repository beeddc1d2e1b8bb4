using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Faults;

/// <summary>What a command acts on, which decides the options that it needs.</summary>
internal enum CommandScope : byte
{
    /// <summary>The command works on files of the machine where it runs, and takes no node address.</summary>
    Machine,

    /// <summary>The command concerns only the node that it queries.</summary>
    Node,

    /// <summary>The command concerns the whole cluster of the node that it queries.</summary>
    Cluster,

    /// <summary>Like <see cref="Cluster"/>, but <c>--tenant</c> limits what the command shows.</summary>
    Tenant,
}

/// <summary>A <c>weir</c> command in a remedy or a hint. <see cref="CallerOptions"/> adds the user's own options to it,
/// such as <c>--addr</c>.</summary>
/// <param name="Line">Such as <c>weir lanes resume</c>. Add values with <see cref="With"/>, which quotes them.</param>
internal sealed partial record SuggestedCommand(string Line, CommandScope Scope)
{
    /// <summary>Creates a command, and looks up its scope in the <see cref="CommandCatalogue"/>.</summary>
    public SuggestedCommand(string line)
        : this(line, CommandCatalogue.FindScope(line))
    {
    }

    /// <summary>Lists the commands that a text has in backticks, for an API error that does not list them.</summary>
    public static IEnumerable<string> FindAll(string text) =>
        InBackticks().Matches(text).Select(command => command.Groups[1].Value);

    public SuggestedCommand With(params IEnumerable<string> arguments) =>
        this with { Line = string.Join(' ', arguments.Select(ShellWord.Quote).Prepend(Line)) };

    /// <summary>Appends an option, unless the value is null or empty, or the command already has that option.</summary>
    public SuggestedCommand WithOption(string name, string? value) =>
        string.IsNullOrEmpty(value) || ShellWord.Split(Line).Contains(name) ? this : With(name, value);

    /// <summary>Returns the command in backticks, as it appears in a sentence.</summary>
    public override string ToString() => $"`{Line}`";

    [GeneratedRegex("`(weir [^`]+)`")]
    private static partial Regex InBackticks();
}
