using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Weir.Node.Settings;
using Weir.Node.Terminal;

namespace Weir.Node.Migration.Takeover;

/// <summary>The command line of a process, read as if it was Weir's. This process takes over its folder and
/// environment, for the configuration may depend on them.</summary>
internal static class RunningCommand
{
    /// <param name="process">Its folder below <c>/proc</c>.</param>
    /// <exception cref="IOException">It has ended.</exception>
    public static bool TryRead(string process, [NotNullWhen(true)] out NodeSettings? settings, out string problem)
    {
        var given = File.ReadAllText(Path.Combine(process, "cmdline")).TrimEnd('\0').Split('\0');
        foreach (var variable in File.ReadAllText(Path.Combine(process, "environ")).Split('\0'))
            if (variable.Split('=', 2) is [var name, var value] && name.Length > 0)
                Environment.SetEnvironmentVariable(name, value);
        Directory.SetCurrentDirectory(Path.Combine(process, "cwd"));

        var program = Path.GetFileName(given[0]).Split('-')[0];
        var (flags, idle, run) = (new RunFlags(), new IdleFlags(), new Command("run"));
        flags.AddTo(run);
        idle.AddTo(run);
        var arguments = ForeignCommandLine.Translate(program, given[1..]);
        var known = run.Options.Select(option => option.Name).ToHashSet(StringComparer.Ordinal);
        var parsed = run.Parse([.. ForeignFlags.WithTwoDashes([.. arguments.Skip(1)], known)]);
        if (arguments is ["run", ..] && parsed.Errors.Count == 0)
            return flags.TryRead(parsed, out settings, out problem);
        settings = null;
        problem = parsed.Errors.Count > 0 ? parsed.Errors[0].Message : $"it runs {string.Join(' ', given)}";
        return false;
    }
}
