using System.Diagnostics;

namespace Weir.Node.Platform.Linux;

/// <summary>Runs <c>systemctl</c>.</summary>
internal static class Systemctl
{
    /// <summary>Starts, stops or restarts a unit.</summary>
    /// <returns>What went wrong; "" for nothing.</returns>
    public static async Task<string> ControlAsync(string verb, string unit)
    {
        var (isDone, text) = await RunAsync(verb, unit);
        return isDone ? "" : $"{text}\n`journalctl -u {unit}` says more";
    }

    /// <returns>Its output, or its errors where it failed.</returns>
    public static Task<(bool IsDone, string Text)> RunAsync(params string[] arguments) =>
        ExecuteAsync("systemctl", arguments);

    /// <summary>Starts a transient unit with <c>systemd-run</c>.</summary>
    public static Task<(bool IsDone, string Text)> StartTransientAsync(params string[] arguments) =>
        ExecuteAsync("systemd-run", arguments);

    private static async Task<(bool IsDone, string Text)> ExecuteAsync(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true, RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode == 0, (process.ExitCode == 0 ? await output : await errors).Trim());
    }
}
