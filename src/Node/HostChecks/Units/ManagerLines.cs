namespace Weir.Node.HostChecks.Units;

/// <summary>Recognizes what systemd logs about a unit. Those lines can have the unit's labels and come after its own,
/// but they do not explain its failure.</summary>
internal static class ManagerLines
{
    private static readonly string[] JobPhrases =
    [
        "Starting ", "Started ", "Stopping ", "Stopped ", "Finished ", "Failed to start ", "Dependency failed for ",
        "Mounting ", "Failed to mount ",
        // mount(8) adds this line to each of its errors.
        "dmesg(1) may have more information",
    ];

    /// <summary>The program has not run then, so only systemd can name the cause.</summary>
    private static readonly string[] StartFailures = ["Failed at step ", "Failed to load environment files"];

    /// <summary>Such as "Failed to start nginx.service - A web server." A program's own has a cause after a colon.
    /// </summary>
    public static bool IsAboutJob(string line) => line.EndsWith('.') && !line.Contains(": ", StringComparison.Ordinal)
        && Array.Exists(JobPhrases, phrase => line.StartsWith(phrase, StringComparison.Ordinal));

    /// <summary>Also such as "nginx.service: Failed with result 'exit-code'."</summary>
    public static bool IsAbout(string unit, string line)
    {
        if (!line.StartsWith($"{unit}: ", StringComparison.Ordinal)) return IsAboutJob(line);
        return !Array.Exists(StartFailures, phrase => line.StartsWith($"{unit}: {phrase}", StringComparison.Ordinal));
    }
}
