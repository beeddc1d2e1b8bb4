using System.CommandLine;

namespace Weir.Node.Terminal;

/// <summary>A command with the words that lead to it.</summary>
/// <param name="Text">The words, as in <c>lanes pause</c>; "" for <c>weir</c> itself.</param>
internal sealed record CommandPath(string Text, Command Command)
{
    /// <summary>The words with a blank before each.</summary>
    public string Line => Text.Length == 0 ? "" : $" {Text}";

    public string Name => Command.Name;

    public string Description => Command.Description ?? "";

    /// <summary>"" below <c>weir</c> itself.</summary>
    public string Parent => Text.Length > Name.Length ? Text[..^(Name.Length + 1)] : "";

    public IEnumerable<Option> Options => Command.Options.Where(option => !option.Hidden);

    /// <summary>What may follow it: commands and options.</summary>
    public IEnumerable<string> Words =>
        Command.Subcommands.Where(command => !command.Hidden).Select(command => command.Name)
            .Concat(Options.Select(option => option.Name));
}

/// <summary>All commands of <c>weir</c>, for what is written from their definitions.</summary>
internal static class CommandTree
{
    /// <summary>The command itself first, then what is below it.</summary>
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
