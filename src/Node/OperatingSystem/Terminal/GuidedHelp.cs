using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary><c>--help</c>: lists the commands by task, or adds examples to the standard help of one command.</summary>
internal sealed class GuidedHelp : SynchronousCommandLineAction
{
    private const string FirstSteps =
        """
        Get started:
          weir run                       # collect this host's logs; needs no configuration
          weir services                  # list each service with its state
          weir errors                    # see what broke
          weir logs timeout --since 1h   # search
          The web UI is at http://127.0.0.1:12345/ unless --server.http.listen-addr changes that.
        """;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var (root, output) = (parseResult.RootCommandResult.Command, parseResult.InvocationConfiguration.Output);
        var command = parseResult.CommandResult.Command;
        if (command == root)
        {
            PrintCommands(root, output);
            return ExitCodes.Done;
        }

        var code = new HelpAction().Invoke(parseResult);
        var examples = CommandTree.Walk(root).Where(path => path.Command == command)
            .SelectMany(CommandGuide.GetExamples).ToList();
        if (examples.Count > 0) output.WriteLine("Examples:");
        foreach (var example in examples) output.WriteLine($"  {example}");
        return code;
    }

    private static void PrintCommands(Command root, TextWriter output)
    {
        output.WriteLine($"{root.Description}\n\nUsage:\n  weir COMMAND [options]");
        output.WriteLine($"\n{FirstSteps}");
        var commands = root.Subcommands.Where(command => !command.Hidden).ToList();
        var width = commands.Max(command => command.Name.Length);
        foreach (var group in commands.GroupBy(command => CommandGuide.GetPlace(command.Name).Group))
        {
            output.WriteLine($"\n{CommandGuide.Groups[group.Key].Title}:");
            foreach (var command in group)
            {
                var firstSentence = command.Description?.Split(". ")[0].TrimEnd('.');
                output.WriteLine($"  {command.Name.PadRight(width)}  {firstSentence}");
            }
        }

        output.WriteLine("\nRun `weir COMMAND --help` for options and examples, or `weir --version` for the version.");
    }
}
