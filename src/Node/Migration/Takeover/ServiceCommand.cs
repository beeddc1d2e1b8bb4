using System.Text;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.LocalService;
using Weir.Node.Settings;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Migration.Takeover;

/// <summary>Finds the command line and the environment of the local service, also while it cannot start.</summary>
internal static class ServiceCommand
{
    /// <summary>Gives this process the service's environment.</summary>
    /// <returns>Null if this host has no service.</returns>
    /// <exception cref="IOException">Its command line is invalid or unknown.</exception>
    public static async Task<ServiceSettings?> AdoptAsync(TextWriter warnings)
    {
        var unit = (await ServiceFinder.FindAsync(given: null))?.Unit;
        if (unit is null) return null;
        var findings = new List<Diagnostic>();
        var command = Read(unit, warnings, findings);
        // Only the process shows what a shell or a launcher makes of the command of a unit that was taken over.
        if (unit.Name != ServiceUnit.Packaged && Environment.IsPrivilegedProcess && !command.TryParse(out _, out _))
        {
            command = unit.ListProcesses().Select(RunningCommand.Read)
                .FirstOrDefault(process => process.Translated is ["run", ..], command);
        }

        command.Adopt();
        var advice = unit.Name == ServiceUnit.Packaged ? "\nCheck WEIR_OPTIONS in /etc/weir/environment." : "";
        return command.TryParse(out var settings, out var problem)
            ? new ServiceSettings(settings, command.Variables, findings)
            : throw new IOException($"cannot use the command line of {unit.Name}: {problem}{advice}");
    }

    /// <param name="findings">Gets the mistakes in the environment files.</param>
    /// <returns>What the next start of the unit would run.</returns>
    internal static RunningCommand Read(ServiceUnit unit, TextWriter warnings, List<Diagnostic> findings)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var assignment in UnitText.SplitWords(unit["Environment"]))
            if (assignment.Split('=', 2) is [var name, var value]) variables[name] = value;
        foreach (var file in unit.List("EnvironmentFiles").Select(shown => shown.Split(" (ignore_errors=")[0]))
        {
            try
            {
                // For systemd, a byte order mark is a part of the first name.
                var text = File.Exists(file) ? Encoding.UTF8.GetString(File.ReadAllBytes(file)) : "";
                findings.AddRange(EnvironmentFileCheck.Examine(file, text));
                foreach (var (name, value) in UnitText.ReadEnvironment(text)) variables[name] = value;
            }
            catch (UnauthorizedAccessException)
            {
                warnings.WriteLine($"weir: checking without the options and variables in {file}: use sudo to read it");
            }
        }

        var folder = unit["WorkingDirectory"].TrimStart('!', '-');
        var canEnter = folder.StartsWith('/') && FileFacts.TryRead($"{folder}/.", out _, out _);
        return new RunningCommand(
            [.. UnitText.Expand(StartCommand.ListWords(unit["ExecStart"]), variables)], variables,
            canEnter ? folder : "/");
    }
}
