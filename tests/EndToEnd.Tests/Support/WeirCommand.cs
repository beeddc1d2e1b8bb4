using System.Diagnostics;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Runs a command of <c>weir</c> to its end.</summary>
public static class WeirCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static Task<(int ExitCode, string Output, string Errors)> RunAsync(params string[] arguments) =>
        RunProgramAsync(WeirProcess.Binary, arguments);

    public static async Task<(int ExitCode, string Output, string Errors)> RunProgramAsync(
        string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(Patience);
        return (process.ExitCode, await output, await errors);
    }
}
