using Weir.Node.Application.Settings;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Finds the command line and the environment of the local service, also while it cannot start.</summary>
internal static class ServiceCommand
{
    /// <summary>Gives this process the service's environment.</summary>
    /// <returns>Null if this host has no service.</returns>
    /// <exception cref="IOException">Its command line is invalid or unknown.</exception>
    public static async Task<ServiceSettings?> AdoptAsync(TextWriter warnings)
    {
        var found = await ServiceFinder.FindAsync(given: null);
        if (found is null) return null;
        var unit = found.Unit;
        if (found.Others.Count > 0)
            warnings.WriteLine($"weir: {found.DescribeOthers("is checked", _ => "pass its PATH to check it")}");
        var environment = await UnitEnvironment.ReadAsync(unit);
        foreach (var file in environment.DeniedFiles)
            warnings.WriteLine($"weir: checking without the options and variables in {file}: use sudo to read it");
        var idle = environment.FindIdleSettings(isAlone: found.Others.Count == 0);
        var findings = environment.Texts.SelectMany(file => EnvironmentFileCheck.Examine(file.Key, file.Value))
            .Concat(idle.Select(EnvironmentFileCheck.Describe)).ToList();
        var command = Read(unit, environment.Variables);
        // If a unit that was taken over uses a shell or a launcher, only the running process shows the real command.
        if (unit.Name != ServiceUnit.Packaged && Environment.IsPrivilegedProcess && !command.TryParse(out _, out _))
        {
            command = unit.ListProcesses().Select(RunningCommand.Read)
                .FirstOrDefault(process => process.Translated is ["run", ..], command);
        }

        command.Adopt();
        var advice = $"\nCheck {unit.Installation.FlagsPlace}.";
        return command.TryParse(out var settings, out var problem)
            ? new ServiceSettings(settings, command.Variables, findings)
            : throw new IOException($"cannot use the command line of {unit.Name}: {problem}{advice}");
    }

    /// <returns>What the next start of the unit would run.</returns>
    private static RunningCommand Read(ServiceUnit unit, IReadOnlyDictionary<string, string> variables)
    {
        var folder = unit["WorkingDirectory"].TrimStart('!', '-');
        var canEnter = folder.StartsWith('/') && FileFacts.TryRead($"{folder}/.", out _, out _);
        return new RunningCommand(
            [.. UnitText.Expand(StartCommand.ListWords(unit["ExecStart"]), variables)], variables,
            canEnter ? folder : "/");
    }
}
