using System.CommandLine;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary><c>weir help COMMAND</c> and <c>weir version</c>: the words that people try before the options.</summary>
internal static class HelpCommand
{
    public static Command Create()
    {
        var words = new Argument<string[]>("COMMAND")
        {
            Description = "A command, such as `lanes pause`. Omit it to list all commands.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command("help", "Show a command's options and examples.") { words };
        command.SetAction((parsed, cancel) =>
        {
            var root = parsed.RootCommandResult.Command;
            var (wanted, streams) = (parsed.GetValue(words)!, parsed.InvocationConfiguration);
            var known = CommandTree.Walk(root).Select(path => path.Text).ToList();
            var text = string.Join(' ', wanted);
            if (known.Contains(text)) return root.Parse([.. wanted, "--help"]).InvokeAsync(streams, cancel);
            streams.Error.WriteLine(Readable.Line(
                $"weir: {CommandLine.WithNearest($"weir has no command {text}", text, known)}"));
            return Task.FromResult(ExitCodes.Misused);
        });
        return command;
    }

    public static Command CreateVersion()
    {
        var command = new Command("version", "Print Weir's version.");
        command.SetAction((parsed, cancel) =>
            parsed.RootCommandResult.Command.Parse(["--version"]).InvokeAsync(parsed.InvocationConfiguration, cancel));
        return command;
    }
}
