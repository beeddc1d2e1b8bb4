using System.Net;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>A systemd service of Promtail or Alloy. A drop-in makes it start Weir instead, with the same arguments,
/// user and environment.</summary>
/// <param name="name">The service's name, as <c>systemctl</c> accepts it.</param>
internal sealed class ForeignService(string name) : IForeignService
{
    /// <summary>The lifetime of the helper unit that holds a private <c>/tmp</c>, in case this command is
    /// killed.</summary>
    private const string HoldSecondsMax = "3600";

    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead
        | UnixFileMode.OtherRead;

    /// <summary>How long a service that systemd has just started may take to execute its program.</summary>
    private static readonly TimeSpan ExecutedWithin = TimeSpan.FromSeconds(5);

    /// <summary>How long Promtail or Alloy is watched after a start. Both check their configuration sooner.</summary>
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ListEvery = TimeSpan.FromMilliseconds(100);

    private readonly string _unit = name.EndsWith(".service", StringComparison.Ordinal) ? name : $"{name}.service";

    public string Name => name;

    /// <summary>The file that makes the service start Weir.</summary>
    public string DropIn => $"{Installation.UnitFolder}/{_unit}.d/{Installation.TakeoverDropIn}";

    /// <summary>The file that keeps the service from starting once <c>weir.service</c> does its work.</summary>
    public string FinishedDropIn => $"{Installation.UnitFolder}/{_unit}.d/weir-finished.conf";

    public string Unit => _unit;

    /// <summary>The variables that <see cref="InstallAsync"/> adds to the service.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether <c>weir.service</c> was not running at the takeover. This is recorded as
    /// <c>X-WeirIsAlone=yes</c> in <see cref="DropIn"/>. Without that line, the package's script
    /// <c>restart-takeover</c> treats any drop-in of <c>weir.service</c> as a sign that the operator wants a second
    /// Weir beside this service.</summary>
    public bool IsAlone { get; init; }

    /// <summary>The environment file for <see cref="Variables"/>. Unlike a drop-in, only root can read it, because a
    /// webhook's URL is a secret.</summary>
    private string VariablesFile => $"{Installation.UnitFolder}/{_unit}.d/{Installation.TakeoverVariables}";

    public bool StartsWeir => File.Exists(DropIn);

    public bool IsFinished => File.Exists(FinishedDropIn);

    public async Task<bool> IsRunningAsync() => await ShowAsync("SubState") == "running";

    /// <summary>Whether its <c>/tmp</c> is a tmpfs that no other unit can join, and so cannot survive a restart.
    /// </summary>
    public async Task<bool> HasDisconnectedTmpAsync() => await ShowAsync("PrivateTmpEx") == "disconnected";

    /// <returns>The service's process of Promtail or Alloy; null if it runs neither.</returns>
    public async Task<RunningCommand?> FindCollectorAsync()
    {
        // systemd calls a service of Type=simple running as soon as it has forked, before its program is executed.
        var deadline = new Deadline(TimeProvider.System, ExecutedWithin);
        while (true)
        {
            var processes = await ListProcessesAsync();
            var commands = processes.Select(RunningCommand.Read);
            var collector = commands.FirstOrDefault(command => command.Dialect is not null);
            if (collector is not null || deadline.Left <= TimeSpan.Zero) return collector;
            await Task.Delay(ListEvery, TimeProvider.System);
        }
    }

    /// <summary>Translates the service's <c>ExecStart</c> into one that starts Weir with the same arguments.</summary>
    /// <returns>Null if the service's <c>ExecStart</c> does not name the Promtail or Alloy binary.</returns>
    public async Task<string?> TranslateCommandAsync(RunningCommand running)
    {
        _ = await ReloadAsync(); // the unit may have been edited; a failure shows when the drop-in is installed
        // Prefer ExecStartEx (systemd 243 and later), which also shows the command's prefixes, such as + and !.
        var shown = await ShowAsync("ExecStartEx") is { Length: > 0 } full ? full : await ShowAsync("ExecStart");
        var usesHostName = (await Systemctl.RunAsync("cat", _unit)).Text.Contains("=%H", StringComparison.Ordinal);
        return StartCommand.Translate(
            shown, running, Environment.ProcessPath!, usesHostName ? Dns.GetHostName() : null);
    }

    public async Task<string> InstallAsync(string command, bool needsStateDirectory)
    {
        // Add a state directory only if the unit has none, because a second one would change $STATE_DIRECTORY.
        var state = needsStateDirectory && await ShowAsync("StateDirectory") is ""
            ? $"StateDirectory=weir-{Path.GetFileNameWithoutExtension(_unit).Replace('\\', '_').Replace(':', '_')}\n"
            : "";
        var variables = Variables.Count > 0 ? TakeoverVariables.ComposeSettings(VariablesFile) : "";
        if (Variables.Count > 0)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(VariablesFile)!);
            await WholeFile.ReplaceAsync(VariablesFile, UnitText.WriteEnvironment(Variables), WholeFile.Private);
        }

        var alone = IsAlone ? "X-WeirIsAlone=yes\n" : "";
        var problem = await WriteAsync(DropIn, $"""
            # Weir runs in place of this service's program. To undo this: weir giveback {name}
            [Service]
            ExecStart=
            ExecStart={command}
            Type=notify
            NotifyAccess=all
            TimeoutStopSec=45
            {state}{variables}{alone}
            """);
        if (problem.Length > 0) return problem;
        return (await ShowAsync("ExecStart")).Contains(Environment.ProcessPath!, StringComparison.Ordinal) ? ""
            : $"another drop-in overrides ExecStart (see `systemctl cat {name}`): rename it to sort before weir.conf";
    }

    public Task<string> UninstallAsync()
    {
        if (File.Exists(VariablesFile)) File.Delete(VariablesFile);
        return DeleteAsync(DropIn);
    }

    public async Task<string> RestartAsync()
    {
        _ = await Systemctl.RunAsync("reset-failed", _unit); // fails for a unit that is not loaded
        return await Systemctl.ControlAsync("restart", _unit);
    }

    public async Task<string> ConfirmRunningAsync()
    {
        var started = await ServiceUnit.ShowAsync(_unit);
        await Task.Delay(WatchTime, TimeProvider.System);
        var now = await ServiceUnit.ShowAsync(_unit);
        var isSameRun = now["InvocationID"] == started["InvocationID"];
        if (isSameRun && now.Phase == ServicePhase.Running) return "";
        return $"{name} starts its original binary again, but that does not keep running: fix the cause, and run "
            + $"`{now.Installation.ReloadAndRestartCommand}`{await ServiceWait.ReadLogAsync(now)}";
    }

    public async Task<long?> StopAsync()
    {
        using var receipt = (await ListProcessesAsync()).Select(StopReceipt.Find).FirstOrDefault(one => one != null);
        if (await Systemctl.ControlAsync("stop", _unit) is { Length: > 0 } problem) throw new IOException(problem);
        return receipt?.ReadBacklog();
    }

    public Task<string> KeepTemporaryFilesAsync(Func<Task<string>> action) =>
        KeepRuntimeDirectoryAsync(() => KeepPrivateTmpAsync(action));

    /// <summary>Keeps the service's private <c>/tmp</c> alive during an action. systemd deletes it when the last unit
    /// that shares it stops.</summary>
    private async Task<string> KeepPrivateTmpAsync(Func<Task<string>> action)
    {
        if (await ShowAsync("PrivateTmp") != "yes") return await action();
        var holder = $"weir-handover-{Environment.ProcessId}.service";
        var (isHeld, text) = await Systemctl.StartTransientAsync(
            $"--unit={holder}", "--collect", "--property=PrivateTmp=yes", $"--property=JoinsNamespaceOf={_unit}",
            "sleep", HoldSecondsMax);
        if (!isHeld) return $"cannot keep the private /tmp of {name} across a restart: {text}";
        try
        {
            return await action();
        }
        finally
        {
            _ = await Systemctl.RunAsync("stop", holder);
        }
    }

    private async Task<string> KeepRuntimeDirectoryAsync(Func<Task<string>> action)
    {
        if (await ShowAsync("RuntimeDirectory") is "") return await action();
        var file = $"/run/systemd/system/{_unit}.d/weir-handover.conf";
        var problem = await WriteAsync(file, "[Service]\nRuntimeDirectoryPreserve=yes\n");
        try
        {
            return problem.Length > 0 ? problem : await action();
        }
        finally
        {
            _ = await DeleteAsync(file);
        }
    }

    /// <inheritdoc cref="ServiceUnit.ListProcesses"/>
    private async Task<IEnumerable<string>> ListProcessesAsync() =>
        (await ServiceUnit.ShowAsync(_unit)).ListProcesses();

    private async Task<string> ShowAsync(string property)
    {
        var (isDone, text) = await Systemctl.RunAsync("show", $"--property={property}", "--value", _unit);
        return isDone ? text : throw new IOException(text);
    }

    private static async Task<string> WriteAsync(string dropIn, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(dropIn)!);
        await WholeFile.ReplaceAsync(dropIn, text, Readable);
        return await ReloadAsync();
    }

    private static Task<string> DeleteAsync(string dropIn)
    {
        File.Delete(dropIn);
        return ReloadAsync();
    }

    private static async Task<string> ReloadAsync()
    {
        var (isDone, text) = await Systemctl.RunAsync("daemon-reload");
        return isDone ? "" : text;
    }
}
