using System.CommandLine;
using System.Text;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary><c>weir completion SHELL</c>: prints a shell completion script that is generated from the command
/// definitions.</summary>
internal static class CompletionCommand
{
    /// <summary>The shell command that lists service names for completion. It keeps only names that need no quotes in a
    /// shell or a filter.</summary>
    private const string ListServices = "timeout 4 weir services --quiet 2>/dev/null | grep -xE '[A-Za-z0-9_./@:-]+'";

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

    /// <summary>Generates the bash script. The subcommands typed so far select the candidates, and file names are the
    /// fallback.</summary>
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
          _weir_services "$path"
        }
        # Names come from logs, so they never reach compgen, which would expand them.
        _weir_services() {
          local typed=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} prefix=service= name
          case "$1" in " services") prefix="" ;; " logs" | " errors" | " tail" | " patterns") ;; *) return ;; esac
          # Bash splits service=api into three words.
          if [[ $before$typed == service= ]]; then typed="" prefix=""
          elif [[ $before == "=" && ${COMP_WORDS[COMP_CWORD-2]} == service ]]; then prefix=""
          elif [[ $typed == -* || $before == --* || $before == "=" ]]; then return
          fi
          while read -r name; do
            if [[ $name == "$typed"* || $prefix$name == "$typed"* ]]; then COMPREPLY+=("$prefix$name"); fi
          done < <({{ListServices}})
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

        return text.Append($"function __weir_services\n  {ListServices}\nend\n")
            .Append("complete -c weir -f -n '__fish_seen_subcommand_from services' -a '(__weir_services)'\n")
            .Append("complete -c weir -n '__fish_seen_subcommand_from logs errors tail patterns' ")
            .Append("-a 'service=(__weir_services)'\n").ToString();
    }

    private static string Lines(IEnumerable<CommandPath> commands, string indent, Func<CommandPath, string> line) =>
        string.Join('\n', commands.Select(command => indent + line(command)));

    private static string Quote(string text) => $"'{text.Replace("'", "\\'", StringComparison.Ordinal)}'";
}
