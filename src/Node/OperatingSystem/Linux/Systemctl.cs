using System.Diagnostics;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Runs <c>systemctl</c>.</summary>
internal static class Systemctl
{
    /// <summary>Starts, stops or restarts a unit.</summary>
    /// <returns>The error message; "" on success.</returns>
    public static async Task<string> ControlAsync(string verb, string unit)
    {
        var (isDone, text) = await RunAsync(verb, unit);
        return isDone ? "" : $"{text}\nsee `sudo journalctl -u {unit}` for details";
    }

    /// <returns>Whether the command succeeded, with its standard output, or its standard error if it failed.</returns>
    public static Task<(bool IsDone, string Text)> RunAsync(params string[] arguments) =>
        ExecuteAsync("systemctl", arguments);

    /// <summary>Starts a transient unit with <c>systemd-run</c>.</summary>
    public static Task<(bool IsDone, string Text)> StartTransientAsync(params string[] arguments) =>
        ExecuteAsync("systemd-run", arguments);

    /// <summary>Prepares a child process with the environment that this process started with, not its current one.
    /// <c>weir takeover</c> adopts the environment of the service that it replaces, whose <c>LD_PRELOAD</c> must not
    /// reach a program that runs as root.</summary>
    internal static ProcessStartInfo CreateStart(string program, string[] arguments)
    {
        // Resolve the program to an absolute path. For a bare name, .NET looks in the working directory first, and
        // `weir takeover` changes that to the directory of the service that it replaces.
        var path = $"{Environment.GetEnvironmentVariable("PATH")}:/bin".Split(':').Where(Path.IsPathRooted)
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists) ?? $"/usr/bin/{program}";
        var start = new ProcessStartInfo(path, arguments)
        {
            RedirectStandardOutput = true, RedirectStandardError = true,
        };
        start.Environment.Clear();
        foreach (var variable in File.ReadAllText("/proc/self/environ").Split('\0'))
            if (variable.Split('=', 2) is [{ Length: > 0 } name, var value]) start.Environment[name] = value;
        return start;
    }

    /// <summary>Runs another of the system's tools, such as <c>journalctl</c>.</summary>
    public static async Task<(bool IsDone, string Text)> ExecuteAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(CreateStart(program, arguments))!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode == 0, (process.ExitCode == 0 ? await output : await errors).Trim());
    }
}
