using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>The local service does not run. The message says why, with the end of its log.</summary>
internal sealed class ServiceDownException(string message) : IOException(message);

/// <summary>Waits out a restart of the service, and explains a service that stays down.</summary>
internal static class ServiceWait
{
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(20);

    private const int FailureLinesMax = 25;
    private const int LastLinesMax = 4;

    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(250);

    /// <param name="hint">Follows the description of a service that is down.</param>
    /// <returns>The unit when it runs.</returns>
    /// <exception cref="ServiceDownException">It is stopped, cannot start, or takes too long.</exception>
    public static async Task<ServiceUnit> UntilRunningAsync(
        ServiceUnit first, TimeSpan within, CancellationToken cancel, string hint = "")
    {
        var deadline = new Deadline(TimeProvider.System, within);
        var unit = first;
        while (unit.Phase != ServicePhase.Running)
        {
            if (!MayComeUp(first, unit) || deadline.Left <= TimeSpan.Zero)
                throw new ServiceDownException(await ExplainAsync(unit, hint));
            await Task.Delay(AskEvery, cancel);
            unit = await ServiceUnit.ShowAsync(unit.Name);
        }

        return unit;
    }

    /// <summary>Whether it is worth waiting further. After a crash, the wait covers one restart, and ends if that
    /// fails.</summary>
    internal static bool MayComeUp(ServiceUnit first, ServiceUnit now) => now.Phase switch
    {
        ServicePhase.Changing => true,
        ServicePhase.AwaitsRestart => first.Phase == now.Phase && first["NRestarts"] == now["NRestarts"],
        _ => false,
    };

    /// <returns>Lines to append to a message.</returns>
    public static async Task<string> ReadLogAsync(ServiceUnit unit)
    {
        var run = unit["InvocationID"];
        var log = unit.Phase == ServicePhase.Stopped || run.Length == 0 ? ""
            : await QueryAsync(FailureLinesMax, $"_SYSTEMD_INVOCATION_ID={run}");
        // Fall back to systemd's own messages about the unit. If no process has run, as with a missing mount, there are
        // no others.
        if (log.Length == 0) log = await QueryAsync(LastLinesMax, $"--unit={unit.Name}");
        if (log.Length == 0) return $"\n`sudo journalctl -u {unit.Name}` shows its log.";
        return "\nIts log ends with:" + string.Concat(log.Split('\n').Select(line => $"\n  {TerminalText.Line(line)}"));
    }

    private static async Task<string> ExplainAsync(ServiceUnit unit, string hint)
    {
        // On a host with Promtail or Alloy, starting the packaged service would only add a second collector.
        var isIdle = unit is { Name: ServiceUnit.Packaged, Phase: ServicePhase.Stopped }
            && unit["UnitFileState"] != "enabled";
        var other = isIdle ? await DescribeOtherCollectorAsync() : null;
        return other ?? $"{Describe(unit)}{hint}{await ReadLogAsync(unit)}";
    }

    /// <returns>Null unless Promtail or Alloy runs on this host, or has failed.</returns>
    private static async Task<string?> DescribeOtherCollectorAsync()
    {
        var running = PackagedService.FindCollectorUnit();
        if (running is not null)
        {
            return $"no Weir runs on this host, and {running}.service runs its own binary: to switch it to Weir, run "
                + $"`sudo weir takeover {ShellWord.Quote(running)}`";
        }

        var units = await ServiceUnit.ShowAllAsync(["alloy.service", "promtail.service"]);
        var failed = units.Where(unit => unit.HasFile)
            .FirstOrDefault(unit => unit.Phase is ServicePhase.Failed or ServicePhase.AwaitsRestart);
        if (failed is null) return null;
        return $"no Weir runs on this host, and {Describe(failed)}{await ReadLogAsync(failed)}";
    }

    private static string Describe(ServiceUnit unit) => unit.Phase switch
    {
        _ when !unit.HasFile => $"the unit file of {unit.Name} is gone, so Weir does not run: restore it or reinstall "
            + $"its package, start it, and run `sudo weir takeover {unit.Name} --finish`",
        ServicePhase.Stopped => $"{unit.Name} is stopped: start it with `sudo systemctl start {unit.Name}`",
        ServicePhase.Changing => $"{unit.Name} is still starting or stopping: try again in a moment",
        _ => $"{unit.Name} has failed: fix the cause, and run `{unit.Installation.ReloadAndRestartCommand}`",
    };

    private static async Task<string> QueryAsync(int lines, string match)
    {
        var (isDone, text) = await Systemctl.ExecuteAsync(
            "journalctl", "--quiet", "--boot", "--output=cat", $"--lines={lines}", match);
        return isDone ? text : "";
    }
}
