namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Recognizes the lines that systemd itself logs about a unit. They can have the unit's labels and follow the
/// unit's own lines, but do not explain its failure.</summary>
internal static class ManagerLines
{
    private static readonly string[] JobPhrases =
    [
        "Starting ", "Started ", "Stopping ", "Stopped ", "Finished ", "Failed to start ", "Dependency failed for ",
        "Mounting ", "Failed to mount ",
        // mount(8) adds this line to each of its errors.
        "dmesg(1) may have more information",
    ];

    /// <summary>Messages for failures before the program has run, whose cause only systemd can name.</summary>
    private static readonly string[] StartFailures = ["Failed at step ", "Failed to load environment files"];

    /// <summary>Whether a line is a systemd job message such as "Failed to start nginx.service - A web server." A
    /// program's own message has a cause after a colon.</summary>
    public static bool IsAboutJob(string line) => line.EndsWith('.') && !line.Contains(": ", StringComparison.Ordinal)
        && Array.Exists(JobPhrases, phrase => line.StartsWith(phrase, StringComparison.Ordinal));

    /// <summary>Whether a line is a job message, or a status message such as "nginx.service: Failed with result
    /// 'exit-code'." Failures before the program ran do not count.</summary>
    public static bool IsAbout(string unit, string line)
    {
        if (!line.StartsWith($"{unit}: ", StringComparison.Ordinal)) return IsAboutJob(line);
        return !Array.Exists(StartFailures, phrase => line.StartsWith($"{unit}: {phrase}", StringComparison.Ordinal));
    }
}
