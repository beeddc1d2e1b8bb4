using System.CommandLine;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>A command with the words that lead to it.</summary>
/// <param name="Text">The words, as in <c>lanes pause</c>; "" for <c>weir</c> itself.</param>
internal sealed record CommandPath(string Text, Command Command)
{
    /// <summary>The words of the path, each preceded by a space.</summary>
    public string Line => Text.Length == 0 ? "" : $" {Text}";

    public string Name => Command.Name;

    public string Description => Command.Description ?? "";

    /// <summary>The path of the parent command, or "" for a top-level command.</summary>
    public string Parent => Text.Length > Name.Length ? Text[..^(Name.Length + 1)] : "";

    public IEnumerable<Option> Options => Command.Options.Where(option => !option.Hidden);

    /// <summary>The subcommands and options that may follow the command.</summary>
    public IEnumerable<string> Words =>
        Command.Subcommands.Where(command => !command.Hidden).Select(command => command.Name)
            .Concat(Options.Select(option => option.Name));
}

/// <summary>Walks the tree of commands, for generating help, completions and the manual page.</summary>
internal static class CommandTree
{
    /// <summary>Lists the root command, and then all visible subcommands, depth first.</summary>
    public static IEnumerable<CommandPath> Walk(Command root)
    {
        yield return new CommandPath("", root);
        foreach (var path in Below(root, "")) yield return path;
    }

    private static IEnumerable<CommandPath> Below(Command above, string text)
    {
        foreach (var command in above.Subcommands.Where(command => !command.Hidden))
        {
            var path = new CommandPath(text.Length == 0 ? command.Name : $"{text} {command.Name}", command);
            yield return path;
            foreach (var below in Below(command, path.Text)) yield return below;
        }
    }
}
