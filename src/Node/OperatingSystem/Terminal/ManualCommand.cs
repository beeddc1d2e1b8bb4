using System.CommandLine;
using System.Text;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary><c>weir manual</c>: prints the manual page for packages, generated from the command definitions.</summary>
internal static class ManualCommand
{
    public static Command Create()
    {
        var command = new Command("manual", "Print the manual page in roff.") { Hidden = true };
        command.SetAction(parsed => parsed.InvocationConfiguration.Output.Write(
            Page(CommandTree.Walk(parsed.RootCommandResult.Command).ToList())));
        return command;
    }

    private static string Page(IReadOnlyList<CommandPath> commands)
    {
        var text = new StringBuilder();
        text.Append($".TH WEIR 1 \"\" \"weir {NodeVersion.Text}\" \"User Commands\"\n")
            .Append(".SH NAME\nweir \\- collects logs and metrics and delivers them to Loki and Prometheus\n")
            .Append(".SH SYNOPSIS\n.B weir\n.I COMMAND\n[options]\n")
            .Append(".SH DESCRIPTION\n").Append(Escape(commands[0].Description)).Append('\n')
            .Append(".SH COMMANDS\n");
        foreach (var command in commands.Skip(1))
        {
            var arguments = string.Concat(command.Command.Arguments.Select(argument => $" {argument.Name}"));
            text.Append($".SS \"{Escape($"weir {command.Text}{arguments}")}\"\n{Escape(command.Description)}\n");
            foreach (var option in command.Options)
                text.Append($".TP\n.B {Escape(option.Name)}\n{Escape(option.Description ?? "")}\n");
        }

        return text.Append(
            """
            .SH FILES
            .TP
            .I /etc/weir/config.alloy
            The configuration of the service.
            .TP
            .I /etc/weir/environment
            Options of the service and secrets of its configuration.
            .TP
            .I /var/lib/weir
            Undelivered data, and the read positions of files, containers and the journal.
            .SH EXIT STATUS
            0: success. 1: the command failed or found a problem. 2: invalid usage, or a check was inconclusive.

            """).ToString();
    }

    private static string Escape(string text)
    {
        var escaped = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal);
        return escaped is ['.' or '\'', ..] ? $"\\&{escaped}" : escaped;
    }
}
