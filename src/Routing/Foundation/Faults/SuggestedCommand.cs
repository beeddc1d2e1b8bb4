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
internal sealed record SuggestedCommand(string Line, CommandScope Scope)
{
    /// <summary>Takes the scope from the <see cref="CommandCatalogue"/>.</summary>
    public SuggestedCommand(string line)
        : this(line, CommandCatalogue.FindScope(line))
    {
    }

    public SuggestedCommand With(params IEnumerable<string> arguments) =>
        this with { Line = string.Join(' ', arguments.Select(ShellWord.Quote).Prepend(Line)) };

    /// <summary>Adds nothing without a value, or if the command has that option.</summary>
    public SuggestedCommand WithOption(string name, string? value) =>
        string.IsNullOrEmpty(value) || ShellWord.Split(Line).Contains(name) ? this : With(name, value);

    /// <summary>As it appears in a sentence.</summary>
    public override string ToString() => $"`{Line}`";
}
