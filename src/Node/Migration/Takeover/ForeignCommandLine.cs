using Weir.Node.Settings;

namespace Weir.Node.Migration.Takeover;

/// <summary>Lets a unit or compose file of Alloy or Promtail start Weir with nothing but the program's name
/// changed.</summary>
/// <remarks>Whose command line it is says the first word (<c>weir promtail …</c>), or the name that the program was
/// started by, when <c>/usr/bin/promtail</c> is a link to Weir.</remarks>
internal static class ForeignCommandLine
{
    private const string Alloy = "alloy";
    private const string Promtail = "promtail";
    private const string ConfigurationFile = "-config.file";

    /// <summary>The name that this process was started by.</summary>
    public static string ProgramName => Path.GetFileName(File.ReadAllText("/proc/self/cmdline").Split('\0')[0]);

    /// <param name="program">The name that the program was started by.</param>
    /// <param name="arguments">What followed it.</param>
    /// <returns>The command line of Weir that does the same.</returns>
    public static IReadOnlyList<string> Translate(string program, IReadOnlyList<string> arguments) =>
        program is Alloy or Promtail ? Translated(program, arguments)
        : arguments is [Alloy or Promtail, ..] ? Translated(arguments[0], [.. arguments.Skip(1)])
        // Promtail has no commands: compose files give its image the flags alone.
        : arguments.Count > 0 && arguments[0].TrimStart('-').Split('=')[0] == ConfigurationFile.TrimStart('-')
            ? Translated(Promtail, arguments)
        : arguments;

    private static IReadOnlyList<string> Translated(string program, IReadOnlyList<string> arguments)
    {
        if (program == Alloy) return arguments is ["run", ..] ? Run(program, arguments.Skip(1)) : arguments;
        if (Find("version") is not null) return ["--version"];
        return Find("check-syntax") is { } check
            ? ["validate", .. arguments.Where(argument => argument != check)] : Run(program, arguments);

        string? Find(string flag) =>
            arguments.FirstOrDefault(argument => argument == $"-{flag}" || argument == $"--{flag}");
    }

    private static IReadOnlyList<string> Run(string program, IEnumerable<string> flags) =>
        ["run", $"{RunFlags.DialectName}={program}", .. flags];
}
