using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Weir.Node.Application.Settings;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>How a running process was started.</summary>
/// <param name="Arguments">The first one is the program.</param>
/// <param name="Variables">Its environment.</param>
/// <param name="Folder">Its working directory.</param>
internal sealed record RunningCommand(
    IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Variables, string Folder)
{
    /// <summary><c>promtail</c> or <c>alloy</c>; null for any other program.</summary>
    public string? Dialect => PackagedService.GetCollector(Arguments[0]);

    /// <summary>The arguments as Weir's own command line, without the program.</summary>
    public IReadOnlyList<string> Translated => ForeignCommandLine.Translate(Dialect ?? "", [.. Arguments.Skip(1)]);

    /// <param name="process">The process's folder in <c>/proc</c>.</param>
    /// <exception cref="IOException">The process has ended.</exception>
    public static RunningCommand Read(string process)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var variable in File.ReadAllText(Path.Combine(process, "environ")).Split('\0'))
            if (variable.Split('=', 2) is [{ Length: > 0 } name, var value]) variables[name] = value;
        return new(
            File.ReadAllText(Path.Combine(process, "cmdline")).TrimEnd('\0').Split('\0'), variables,
            new DirectoryInfo(Path.Combine(process, "cwd")).LinkTarget ?? "/");
    }

    /// <summary>Gives this process the same environment and working directory, because the configuration may depend
    /// on them.</summary>
    public void Adopt()
    {
        // Keep our own PATH, because the service's may lack systemctl.
        foreach (var (name, value) in Variables.Where(one => one.Key != "PATH"))
            Environment.SetEnvironmentVariable(name, value);
        if (Directory.Exists(Folder)) Directory.SetCurrentDirectory(Folder);
    }

    /// <summary>Reads the arguments as Weir would.</summary>
    public bool TryParse([NotNullWhen(true)] out NodeSettings? settings, out string problem)
    {
        var (flags, idle, run) = (new RunFlags(), new IdleFlags(), new Command("run"));
        flags.AddTo(run);
        idle.AddTo(run);
        var arguments = Translated;
        var known = run.Options.Select(option => option.Name).ToHashSet(StringComparer.Ordinal);
        var parsed = run.Parse([.. ForeignFlags.Normalize([.. arguments.Skip(1)], known)]);
        if (arguments is ["run", ..] && parsed.Errors.Count == 0)
            return flags.TryRead(parsed, out settings, out problem);
        settings = null;
        problem = parsed.Errors.Count > 0 ? parsed.Errors[0].Message : $"{Arguments[0]} was not started with `run`";
        return false;
    }
}
