using Weir.Node.Application.Settings;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Translates the command lines of Alloy and Promtail, so that their unit or Compose files can start Weir with
/// only the program's name changed.</summary>
/// <remarks>The dialect is given by the first argument (<c>weir promtail …</c>), or by the program's name if
/// <c>/usr/bin/promtail</c> is a link to Weir.</remarks>
internal static class ForeignCommandLine
{
    private const string Alloy = "alloy";
    private const string Promtail = "promtail";
    private const string ConfigurationFile = "-config.file";

    /// <summary>The name that this process was started by.</summary>
    public static string ProgramName => Path.GetFileName(File.ReadAllText("/proc/self/cmdline").Split('\0')[0]);

    /// <param name="program">The name that the program was started by.</param>
    /// <param name="arguments">The arguments after the program's name.</param>
    /// <returns>The command line of Weir that does the same.</returns>
    public static IReadOnlyList<string> Translate(string program, IReadOnlyList<string> arguments) =>
        program is Alloy or Promtail ? Translated(program, arguments)
        : arguments is [Alloy or Promtail, ..] ? Translated(arguments[0], [.. arguments.Skip(1)])
        // Promtail has no subcommands, so Compose files pass only flags to its image.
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
