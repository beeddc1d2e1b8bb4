using System.CommandLine;
using System.Text;

namespace Weir.Node.Terminal;

/// <summary><c>weir completion SHELL</c>: prints what makes a shell complete commands and options, from their own
/// definitions.</summary>
internal static class CompletionCommand
{
    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = "bash, zsh or fish" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command("completion", "Print a shell completion script.") { shell };
        command.SetAction(parsed =>
        {
            var commands = CommandTree.Walk(parsed.RootCommandResult.Command).ToList();
            parsed.InvocationConfiguration.Output.Write(parsed.GetValue(shell) switch
            {
                "bash" => Bash(commands),
                "zsh" => Zsh(commands),
                _ => Fish(commands),
            });
        });
        return command;
    }

    /// <summary>The words of the line that are commands select the list; files where nothing of it fits.</summary>
    private static string Bash(IReadOnlyList<CommandPath> commands) => $$"""
        # bash completion for weir
        _weir() {
          local path="" word words=""
          for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
            case "$path $word" in
        {{Lines(commands.Skip(1), "      ", command => $"\"{command.Line}\") path=\"{command.Line}\" ;;")}}
            esac
          done
          case "$path" in
        {{Lines(commands, "    ", command => $"\"{command.Line}\") words=\"{string.Join(' ', command.Words)}\" ;;")}}
          esac
          mapfile -t COMPREPLY < <(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}")
        }
        complete -o default -F _weir weir

        """;

    private static string Zsh(IReadOnlyList<CommandPath> commands) => $"""
        #compdef weir
        autoload -U +X bashcompinit && bashcompinit
        {Bash(commands)}
        """;

    private static string Fish(IReadOnlyList<CommandPath> commands)
    {
        var text = new StringBuilder("# fish completion for weir\n");
        foreach (var command in commands.Skip(1))
        {
            var above = command.Parent.Length == 0
                ? "__fish_use_subcommand" : $"__fish_seen_subcommand_from {command.Parent}";
            text.Append($"complete -c weir -n '{above}' -a {command.Name} -d {Quote(command.Description)}\n");
            foreach (var option in command.Options)
            {
                text.Append($"complete -c weir -n '__fish_seen_subcommand_from {command.Name}' ")
                    .Append($"-l {option.Name.TrimStart('-')} -d {Quote(option.Description ?? "")}\n");
            }
        }

        return text.ToString();
    }

    private static string Lines(IEnumerable<CommandPath> commands, string indent, Func<CommandPath, string> line) =>
        string.Join('\n', commands.Select(command => indent + line(command)));

    private static string Quote(string text) => $"'{text.Replace("'", "\\'", StringComparison.Ordinal)}'";
}
