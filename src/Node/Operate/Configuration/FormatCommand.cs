using System.CommandLine;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Configuration.Promtail;

namespace Weir.Node.Operate.Configuration;

/// <summary><c>weir fmt FILE…|-</c>: prints formatted files. <c>-w</c> writes them back, and <c>-t</c> lists the
/// unformatted ones. The exit code is 1 if <c>-t</c> finds one, or a file cannot be parsed.</summary>
internal static class FormatCommand
{
    private const string StandardStream = "-";

    /// <param name="input">The text to read for <c>-</c>. Null reads standard input.</param>
    public static Command Create(TextReader? input = null)
    {
        var paths = new Argument<string[]>("FILE")
        {
            Description = "Configuration files, or - for standard input.",
            Arity = ArgumentArity.OneOrMore,
        };
        var write = new Option<bool>("--write", "-w") { Description = "Write the results back to the files." };
        var test = new Option<bool>("--test", "-t")
        {
            Description = "List unformatted files without changing them. Exits with 1 if there are any.",
        };
        var command = new Command("fmt", "Format configuration files.") { paths, write, test };
        command.SetAction(async (parsed, cancel) =>
        {
            var run = new Run(
                input, parsed.GetValue(write), parsed.GetValue(test), parsed.InvocationConfiguration);
            var isGood = true;
            foreach (var path in parsed.GetValue(paths)!) isGood &= await run.TryAsync(path, cancel);
            return isGood ? ExitCodes.Done : ExitCodes.Failed;
        });
        return command;
    }

    private sealed record Run(TextReader? Input, bool Writes, bool IsTest, InvocationConfiguration Console)
    {
        /// <returns>False if the file cannot be formatted, or if <c>--test</c> finds it unformatted.</returns>
        public async Task<bool> TryAsync(string path, CancellationToken cancel)
        {
            try
            {
                return await FormatAsync(path, cancel);
            }
            catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
            {
                await Console.Error.WriteLineAsync($"weir: {path}: {unreadable.Message}");
                return false;
            }
        }

        private async Task<bool> FormatAsync(string path, CancellationToken cancel)
        {
            var file = path != StandardStream ? TextFile.Read(path)
                : Input is null ? TextFile.ReadStandardInput()
                : new SourceFile("standard input", await Input.ReadToEndAsync(cancel));
            if (file.Damage is { } damage) throw new IOException(damage);
            var text = file.Text;
            var diagnostics = new DiagnosticBag();
            var formatted = Formatter.Format(file, diagnostics);
            if (formatted is null)
            {
                await Console.Error.WriteLineAsync(PromtailFile.IsLikely(file)
                    ? $"weir: {file.Name}: this is YAML, and `weir fmt` only formats Alloy syntax: "
                        + "use `weir convert` to convert a Promtail configuration"
                    : DiagnosticRenderer.Render(diagnostics));
                return false;
            }

            if (IsTest)
            {
                if (formatted != text) await Console.Error.WriteLineAsync($"{file.Name} is not formatted");
                return formatted == text;
            }

            if (!Writes || path == StandardStream) await Console.Output.WriteAsync(formatted);
            else if (formatted != text)
                await WholeFile.ReplaceAsync(path, formatted, File.GetUnixFileMode(path), cancel);
            return true;
        }
    }
}
