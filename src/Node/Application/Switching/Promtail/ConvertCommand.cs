using System.CommandLine;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Application.Switching.Promtail;

/// <summary><c>weir convert --from promtail FILE|-</c>: converts a Promtail configuration to Alloy syntax, and reports
/// the parts that have no equivalent. The exit code is 1 if something would be lost, unless <c>-b</c> is
/// given.</summary>
internal static class ConvertCommand
{
    private const string StandardStream = "-";

    // A configuration may hold passwords. The output gets the input file's mode, or is private for standard input.
    private const UnixFileMode ModeOfStandardInput = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public static Command Create()
    {
        var path = ConfigurationArgument.Required("The Promtail configuration, or - for standard input.");
        var from = new Option<string>("--from", "--source-format", "-f")
        {
            Description = "Format of the input: promtail.",
            DefaultValueFactory = _ => "promtail",
        };
        from.AcceptOnlyFromAmong("promtail");
        var output = new Option<string>("--output", "-o")
        {
            Description = "Output file, or - for standard output.",
            DefaultValueFactory = _ => StandardStream,
        };
        var report = new Option<string?>("--report", "-r")
        {
            Description = "Also write errors and warnings to this file.",
        };
        var bypass = new Option<bool>("--bypass-errors", "-b")
        {
            Description = "Write the result even when parts of the file cannot be converted.",
        };
        var expand = new Option<bool>("--config.expand-env")
        {
            Description = "Expand ${NAME} from environment variables, as Promtail does.",
        };
        var extra = new Option<string>(ForeignFlags.ConvertExtraArguments, ForeignFlags.ConvertExtraAlias)
        {
            Description = "Flags for Promtail, as in Alloy. Only -config.expand-env has an effect.",
            Hidden = true,
        };
        var client = new PromtailFlagOptions();
        var command = new Command("convert", "Convert a Promtail configuration to Alloy syntax.")
        {
            path, from, output, report, bypass, expand, extra,
        };
        client.AddTo(command);
        command.SetAction((parsed, cancel) => new Run(parsed.GetValue(path)!, parsed.GetValue(output)!,
            parsed.GetValue(report), parsed.GetValue(bypass),
            parsed.GetValue(expand) || ForeignFlags.ExpandsEnvironment(parsed.GetValue(extra)), client.Value(parsed),
            parsed.InvocationConfiguration).TryAsync(cancel));
        return command;
    }

    private sealed record Run(string Path, string Output, string? Report, bool BypassErrors, bool ExpandEnvironment,
        PromtailFlags Client, InvocationConfiguration Console)
    {
        public async Task<int> TryAsync(CancellationToken cancel)
        {
            try
            {
                return await ConvertAsync(cancel);
            }
            catch (IOException refused)
            {
                await Console.Error.WriteLineAsync($"weir: {refused.Message}");
            }
            catch (UnauthorizedAccessException refused)
            {
                await Console.Error.WriteLineAsync($"weir: {refused.Message}");
            }
            return 1;
        }

        private async Task<int> ConvertAsync(CancellationToken cancel)
        {
            var file = Path == StandardStream ? TextFile.ReadStandardInput() : TextFile.Read(Path);
            if (PromtailFile.IsOfAlloy(file))
            {
                await Console.Error.WriteLineAsync(
                    $"weir: {file.Name} is already in Alloy syntax: there is nothing to convert");
                return ExitCodes.Failed;
            }

            var diagnostics = new DiagnosticBag();
            var conversion = PromtailConverter.Convert(
                file, Environment.GetEnvironmentVariable, ExpandEnvironment, diagnostics, Client);
            await ReportAsync(diagnostics, cancel);
            if (conversion is null || (diagnostics.HasErrors && !BypassErrors)) return 1;
            if (Output == StandardStream) await Console.Output.WriteAsync(conversion.AlloyText.AsMemory(), cancel);
            else await WholeFile.ReplaceAsync(Output, conversion.AlloyText, ModeOfResult(), cancel);
            return 0;
        }

        private UnixFileMode ModeOfResult() =>
            Path == StandardStream ? ModeOfStandardInput : File.GetUnixFileMode(Path) | UnixFileMode.UserWrite;

        private async Task ReportAsync(DiagnosticBag diagnostics, CancellationToken cancel)
        {
            var text = DiagnosticRenderer.Render(diagnostics);
            if (text.Length > 0) await Console.Error.WriteLineAsync(text.AsMemory(), cancel);
            if (diagnostics.HasErrors)
            {
                var count = $"{diagnostics.ErrorCount} error{(diagnostics.ErrorCount == 1 ? "" : "s")}";
                await Console.Error.WriteLineAsync(BypassErrors
                    ? $"{count} ignored"
                    : $"{count}: no output was written. Fix the file, or use -b to ignore errors");
            }
            if (Report is not null) await WholeFile.ReplaceAsync(Report, text, ModeOfResult(), cancel);
        }
    }
}
