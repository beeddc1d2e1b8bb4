using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary><c>weir takeover SERVICE --finish</c>: moves a node from the unit that it has taken over to
/// <c>weir.service</c>, or leaves the host as it was.</summary>
internal sealed partial class TakeoverFinish
{
    private const string PackagedConfiguration = "/etc/weir/config.alloy";
    private const string PackagedEnvironment = UnitEnvironment.PackagedFile;

    private readonly HostChanges _changes = new();
    private readonly ForeignService _service;
    private readonly TakenProcess _old;
    private readonly NodeSnapshot _before;
    private readonly ConfigurationCopy _copy;
    private readonly StorageTransfer _storage;

    private TakeoverFinish(ForeignService service, TakenProcess old, NodeSnapshot before)
    {
        _service = service;
        _old = old;
        _before = before;
        var folder = old.Configuration.PositionsFile is null ? "/etc/weir/alloy" : "/etc/weir/promtail";
        _copy = new ConfigurationCopy(old, before, folder);
        _storage = new StorageTransfer(old);
    }

    private string StandInUnit => $"/run/systemd/system/{_service.Unit}";

    private string StandInEnvironment => $"/run/weir-{_service.Unit}.env";

    /// <returns>Why it failed; "" on success.</returns>
    public static async Task<string> RunAsync(ForeignService service, TextWriter output)
    {
        if (!Environment.IsPrivilegedProcess) return "run this with sudo";
        if (service.IsFinished)
        {
            // A power cut during the verification leaves weir.service in charge, and the old drop-in behind.
            if (service.StartsWeir)
                return $"the move is not verified: if `weir status` shows no problem, delete {service.DropIn}";
            await output.WriteLineAsync($"The takeover of {service.Name} is finished: Weir runs as weir.service.");
            return "";
        }

        if (!service.StartsWeir)
            return $"{service.Name} does not run Weir: run `sudo weir takeover {service.Name}` first";
        // Ignore signals, so that a lost terminal or Ctrl-C cannot leave both services stopped.
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = true);
        using var onlyRun = File.Open("/run/weir-takeover.lock", FileMode.Create, FileAccess.Write, FileShare.None);
        TakeoverFinish finish;
        try
        {
            finish = await PrepareAsync(service);
        }
        catch (IOException refused)
        {
            return $"{refused.Message}\nNothing was changed. {DescribeRetry(service)}";
        }

        var problem = await service.KeepTemporaryFilesAsync(finish.SwitchOrUndoAsync);
        if (problem.Length > 0) return problem;
        await finish.RetireOldAsync();
        finish.PrintResult(output);
        return "";
    }

    private static string DescribeRetry(ForeignService service) =>
        $"When that is fixed, repeat: sudo weir takeover {service.Name} --finish";

    /// <summary>Runs all checks and reads all files that it can while the old unit is still running.</summary>
    private static async Task<TakeoverFinish> PrepareAsync(ForeignService service)
    {
        await HostChanges.RunAsync("systemctl", "daemon-reload");
        var packaged = await ServiceUnit.ShowAsync(ServiceUnit.Packaged);
        if (!packaged.HasFile) throw new IOException("weir.service is missing or masked: install Weir's package");
        if (File.Exists(ServiceDefinition.DropIn))
            throw new IOException($"weir.service already replaces a service: see {ServiceDefinition.DropIn}");
        if (packaged.Phase is not (ServicePhase.Stopped or ServicePhase.Failed))
        {
            throw new IOException("weir.service is running with its own configuration, which this would replace: if "
                + "you do not need it, run `sudo systemctl stop weir.socket weir.service`");
        }

        var before = await NodeSnapshot.FetchAsync(service.Unit);
        var old = TakenProcess.Adopt(await ServiceUnit.ShowAsync(service.Unit));
        var finish = new TakeoverFinish(service, old, before);
        var followed = before.Followed.Select(Path.GetFullPath).Where(old.HasFile).ToList();
        var unreadable = await SandboxProbe.FindUnreadableAsync(followed.Concat(finish._copy.NamedFiles));
        var denied = await finish._copy.ReadAsync(unreadable);
        denied.AddRange(followed.Where(unreadable.Contains).Where(old.HasFile)); // skip files rotated away meanwhile
        if (denied.Count > 0) throw new IOException(MissingAccess.DescribeFiles(denied));
        await finish._storage.ReadPositionsAsync();
        return finish;
    }

    private async Task<string> SwitchOrUndoAsync()
    {
        try
        {
            await _copy.WriteAsync(_changes);
            _changes.AddUndo(RestartOldAsync);
            await HostChanges.RunAsync("systemctl", "stop", _service.Unit, ServiceUnit.PackagedSocket);
            await _storage.MoveAsync(_changes);
            DefineService();
            await StartNewAsync();
            await MoveVerification.RunAsync(_before, _copy);
            return "";
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or Win32Exception)
        {
            var errors = await _changes.UndoAsync();
            return errors.Count > 0 ? $"{failed.Message}\nThe move was not fully undone:\n{string.Join('\n', errors)}"
                : $"{failed.Message}\nThe move was undone, and {_service.Name} runs Weir. {DescribeRetry(_service)}";
        }
    }

    private void DefineService()
    {
        var packaged = File.Exists(PackagedEnvironment) ? File.ReadAllText(PackagedEnvironment) : null;
        var variables = ServiceDefinition.SelectVariables(_old.Command, [.. _copy.Sources]);
        // Leave Weir's own variables out of takeover.env if /etc/weir/environment sets them to the same value.
        // Otherwise takeover.env would override later edits of /etc/weir/environment.
        foreach (var (name, value) in UnitText.ReadEnvironment(packaged ?? ""))
        {
            var isOwn = name != WeirVariables.Options && WeirVariables.Find(name) is not null;
            if (isOwn && variables.GetValueOrDefault(name) == value) variables.Remove(name);
        }

        var definition = new ServiceDefinition(_old.Command, _old.Settings, _copy.NewConfiguration, variables)
        {
            HasPositionsFile = _old.Configuration.PositionsFile is not null,
        };
        if (packaged is not null)
        {
            // Comment out the packaged WEIR_OPTIONS, such as --store.enabled, because they are meant for the packaged
            // configuration.
            var withoutOptions = OptionsLine().Replace(packaged, "#$0\nWEIR_OPTIONS=");
            _changes.Write(PackagedEnvironment, withoutOptions, WholeFile.Private);
        }

        var environment = definition.ComposeEnvironment(_copy.Paths);
        _changes.Write(ServiceDefinition.EnvironmentFile, environment, WholeFile.Private);
        _changes.Write(ServiceDefinition.DropIn, definition.ComposeDropIn(_service.Name), HostChanges.Public);
    }

    private async Task StartNewAsync()
    {
        // Register the undo steps so that the socket is restored last, because enabling or disabling the service also
        // changes it.
        foreach (var unit in await ServiceUnit.ShowAllAsync([ServiceUnit.PackagedSocket, ServiceUnit.Packaged]))
        {
            var verb = unit["UnitFileState"] == "enabled" ? "enable" : "disable";
            if (unit.HasFile) _changes.AddUndo(() => HostChanges.RunAsync("systemctl", verb, unit.Name));
        }

        await HostChanges.RunAsync("systemctl", "enable", ServiceUnit.Packaged);
        // Disabling is not enough: an upgrade of the old package restarts its unit, which would send all lines again.
        _changes.Write(_service.FinishedDropIn, $"""
            # weir.service does the work of this service. Written by `weir takeover {_service.Name} --finish`.
            [Unit]
            ConditionPathExists=!{ServiceDefinition.DropIn}

            """, HostChanges.Public);
        await HostChanges.RunAsync("systemctl", "daemon-reload");
        var command = (await ServiceUnit.ShowAsync(ServiceUnit.Packaged))["ExecStart"];
        if (!command.Contains(StorageTransfer.PositionsFolder, StringComparison.Ordinal))
            throw new IOException("another drop-in overrides ExecStart (see `systemctl cat weir`): remove it");

        _changes.AddUndo(() => Systemctl.RunAsync("reset-failed", ServiceUnit.Packaged));
        _changes.AddUndo(() =>
            HostChanges.RunAsync("systemctl", "stop", ServiceUnit.PackagedSocket, ServiceUnit.Packaged));
        var (isStarted, _) = await Systemctl.RunAsync("start", ServiceUnit.Packaged);
        if (isStarted) return;
        var log = await ServiceWait.ReadLogAsync(await ServiceUnit.ShowAsync(ServiceUnit.Packaged));
        throw new IOException($"weir.service did not start.{log}");
    }

    private async Task RestartOldAsync()
    {
        await HostChanges.RunAsync("systemctl", "daemon-reload");
        if (!(await ServiceUnit.ShowAsync(_service.Unit)).HasFile)
        {
            var variables = UnitText.WriteEnvironment(ServiceDefinition.ListLastingVariables(_old.Command));
            await HostChanges.RunAsync("systemctl", "unmask", _service.Unit);
            await WholeFile.ReplaceAsync(StandInEnvironment, variables, WholeFile.Private);
            await WholeFile.ReplaceAsync(StandInUnit, _old.ComposeUnit(StandInEnvironment), HostChanges.Public);
            await HostChanges.RunAsync("systemctl", "daemon-reload");
        }

        var problem = await _service.RestartAsync();
        if (problem.Length > 0) throw new IOException(problem);
    }

    private async Task RetireOldAsync()
    {
        _ = await Systemctl.RunAsync("disable", _service.Unit); // fails if the unit file is gone
        _ = await Systemctl.RunAsync("reset-failed", _service.Unit);
        if (File.Exists(StandInEnvironment)) File.Delete(StandInUnit);
        File.Delete(StandInEnvironment);
        _ = await _service.UninstallAsync();
        await _storage.DeleteOriginalAsync();
        // Rename the packaged configuration, so that nobody edits it and wonders why nothing changes.
        var unused = $"{PackagedConfiguration}.unused";
        if (File.Exists(PackagedConfiguration) && !File.Exists(unused)) File.Move(PackagedConfiguration, unused);
    }

    private void PrintResult(TextWriter output)
    {
        output.WriteLine($"Weir now runs as weir.service, and follows {Amount.Of(_before.Followed.Count, "file")}.");
        output.WriteLine("It reads these copies. Make future changes there, also in tools that write these files:");
        foreach (var path in _copy.Copied)
            output.WriteLine($"  {Readable.Line($"{path} -> {_copy.GetNewPath(path)}")}");
        output.WriteLine($"Flags and variables: {ServiceDefinition.EnvironmentFile}");
        output.WriteLine($"Storage: {StorageFolder.OfService}");
        if (_storage.SetAside is not null)
            output.WriteLine($"What weir.service stored before is in {_storage.SetAside}. Its backlog is not sent.");
        output.WriteLine($"{_service.Unit} is disabled, and you can purge its package.");
    }

    [GeneratedRegex("^WEIR_OPTIONS=.+", RegexOptions.Multiline)]
    private static partial Regex OptionsLine();
}
