using System.CommandLine;
using System.Text;
using Weir.Node.Terminal;

namespace Weir.Node.Tests.Reference;

/// <summary>Writes the reference of the command line from the definitions of the commands.</summary>
internal static class CommandPage
{
    public static string Write()
    {
        var text = new StringBuilder(
            "# Command line\n\n[commands.md](commands.md) shows how to use the commands. "
            + "This page lists all of them with their options.\n\n");
        foreach (var path in CommandTree.Walk(WeirCommand.Create()).Skip(1))
        {
            var arguments = string.Concat(path.Command.Arguments.Select(argument => $" {argument.Name}"));
            text.Append($"## `weir {path.Text}{arguments}`\n\n{path.Description}\n\n");
            var rows = path.Command.Arguments.Select(argument => (argument.Name, argument.Description))
                .Concat(path.Options.Select(option => (Name: NamesOf(option), option.Description))).ToList();
            if (rows.Count == 0) continue;
            text.Append("| | |\n|---|---|\n");
            foreach (var (name, description) in rows)
                text.Append($"| `{name}` | {description?.Replace("|", "\\|", StringComparison.Ordinal)} |\n");
            text.Append('\n');
        }

        return text.ToString().TrimEnd() + "\n";
    }

    private static string NamesOf(Option option) => string.Join("`, `", [option.Name, .. option.Aliases.Order()]);
}
