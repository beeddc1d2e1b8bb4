using System.CommandLine;
using System.ComponentModel;
using System.Net;
using Weir.Node.Application.Settings;
using Weir.Node.Collect.Sources;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary><c>weir takeover</c> makes a Promtail or Alloy service run Weir instead, and <c>weir giveback</c> restores
/// its own program. Each program resumes where the other stopped.</summary>
internal static class TakeoverCommand
{
    /// <summary>How long giveback lets Weir run if it had to start it.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    /// <param name="finishAsync">Implements <c>--finish</c>. It returns why it failed, or "".</param>
    public static Command CreateTakeover(Func<ForeignService, TextWriter, Task<string>> finishAsync)
    {
        var finish = new Option<bool>("--finish")
        {
            Description = "Move a service that was taken over to weir.service, with its configuration, credentials, "
                + "environment and storage. The old package can then be removed.",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Take over even if an endpoint fails. The data that Promtail or Alloy has not delivered is "
                + "then lost.",
        };
        return Create(
            "takeover", "Switch a Promtail or Alloy systemd service to Weir. It keeps its configuration, user and "
                + "positions. Nothing changes while it cannot deliver. If Weir fails to start, it is restored.",
            [finish, force],
            (parsed, service, output) => parsed.GetValue(finish)
                ? finishAsync(new ForeignService(service), output)
                : TakeAsync(service, parsed.GetValue(force), output));
    }

    public static Command CreateGiveback()
    {
        var force = new Option<bool>("--force")
        {
            Description = "Give back even if Weir has a backlog or does not start. The backlog stays in Weir's spool.",
        };
        return Create("giveback", "Switch a service back to Promtail or Alloy. It resumes where Weir stopped.",
            [force], (parsed, service, output) => GiveAsync(service, parsed.GetValue(force), output));
    }

    private static Command Create(
        string name, string description, Option[] options,
        Func<ParseResult, string, TextWriter, Task<string>> run)
    {
        var service = new Argument<string>("SERVICE")
        {
            Description = "Name of the systemd service, such as promtail.",
        };
        var command = new Command(name, description) { service };
        foreach (var option in options) command.Add(option);
        command.SetAction(async (parsed, _) =>
        {
            var streams = parsed.InvocationConfiguration;
            string problem;
            try
            {
                problem = await run(parsed, parsed.GetValue(service)!, streams.Output);
            }
            catch (Exception unable) when (unable is IOException or UnauthorizedAccessException or Win32Exception)
            {
                problem = Environment.IsPrivilegedProcess ? $"{unable.Message} (this needs root and systemd)"
                    : $"{unable.Message} (this needs root: repeat the command with sudo)";
            }

            if (problem.Length == 0) return ExitCodes.Done;
            streams.Error.WriteLine($"weir: {problem}");
            return ExitCodes.Failed;
        });
        return command;
    }

    /// <returns>Why the takeover failed, or "" on success.</returns>
    private static async Task<string> TakeAsync(string name, bool isForced, TextWriter output)
    {
        var service = new ForeignService(name);
        if (service.IsFinished) return $"the takeover of {name} is finished: Weir runs as weir.service";
        if (service.StartsWeir) return $"{name} already runs Weir: {service.DropIn}";
        if (!await service.IsRunningAsync()) return $"{name} is not running: start it first";
        var running = await service.FindCollectorAsync();
        if (running is null || await service.TranslateCommandAsync(running) is not { } command)
        {
            return $"the ExecStart of {name} starts neither alloy nor promtail. In a wrapper script, replace the "
                + "binary with `weir promtail` or `weir alloy`. For a container, change the image";
        }

        running.Adopt();
        if (!running.TryParse(out var settings, out var problem)) return problem;
        var host = new HostInspection();
        var read = new ConfigurationReader(settings.Stability, settings.Format, host).ReadPath(settings.Configuration!);
        if (read.Plans is null)
            return $"{string.Join("\n\n", read.Errors)}\n\nWeir cannot run this configuration: {name} was not changed";
        var positions = Path.GetFullPath(read.PositionsFile ?? Path.Combine(settings.AlloyPath, "."));
        var isTemporary = new PromtailStorage(Environment.GetEnvironmentVariable).IsTemporary(positions);
        if (isTemporary && positions.Contains("/tmp/", StringComparison.Ordinal)
            && await service.HasDisconnectedTmpAsync())
            return $"a restart of {name} deletes {positions} (PrivateTmp=disconnected): move it to a StateDirectory";

        var listener = FindListener(settings, read);
        var storages = new AlloyStorages(read, new AlloyStorage(settings.AlloyPath));
        var losses = await FindLossesAsync(read, storages, listener);
        if (losses.Count > 0 && !isForced) return DescribeRefusal(losses, name, settings.Dialect);
        foreach (var loss in losses) output.WriteLine(Readable.Line($"Warning: {loss}. Undelivered data is lost."));

        var packaged = await ServiceUnit.ShowAsync(ServiceUnit.Packaged);
        var isAlone = packaged.Phase is ServicePhase.Stopped or ServicePhase.Failed;
        var isPackagedInUse = !isAlone || await PackagedService.IsInUseAsync();
        var variables = TakeoverVariables.Select(
            TakeoverVariables.ReadPackagedFile(), running.Variables, isPackagedInUse);
        // Alloy's last lines can stay in a stored queue, which it does not drain when it stops.
        Func<string>? checkStopped = isForced || storages.IsEmpty ? null
            : () => DescribeRefusal(storages.FindLosses(), name, settings.Dialect);
        problem = await CreateSwitch(new ForeignService(name) { Variables = variables, IsAlone = isAlone }, output)
            .TakeOverAsync(command, needsStateDirectory: isTemporary && settings.StoragePath.Length == 0, checkStopped);
        if (problem.Length > 0) return problem;

        if (IPAddress.Any.Equals(listener?.Address) && HostAddresses.OfProcess.IsDualStack)
        {
            output.WriteLine($"Unlike {settings.Dialect}, Weir accepts only IPv4 on {listener}. To accept IPv6 too, "
                + $"set the HTTP server's listen address to [::]:{listener.Port}.");
        }

        var delivery = listener is { Port: > 0 } ? await FirstDelivery.WatchAsync(listener) : null;
        output.WriteLine($"{name} runs Weir, from where {settings.Dialect} stopped.{Describe(delivery, settings)}");
        output.WriteLine($"To undo: sudo weir giveback {name}");
        output.WriteLine($"Before you remove the package of {settings.Dialect}: sudo weir takeover {name} --finish");
        await PrintVariablesAsync(service.Unit, variables.Keys, isPackagedInUse, output);
        return "";
    }

    private static Task<List<string>> FindLossesAsync(
        ReadConfiguration read, AlloyStorages storages, IPEndPoint? listener)
    {
        var check = new TakeoverCheck(read, storages, ReadMetricsAsync, () => Task.Delay(TakeoverCheck.LookInterval));
        return check.FindLossesAsync(CancellationToken.None);

        async Task<CollectorMetrics?> ReadMetricsAsync() => listener is { Port: > 0 }
            ? await CollectorMetrics.ReadAsync(listener, read.PathPrefix, CancellationToken.None) : null;
    }

    /// <returns>"" if there are no losses.</returns>
    private static string DescribeRefusal(List<string> losses, string name, Dialect dialect) => losses.Count == 0 ? ""
        : $"{string.Join('\n', losses.Select(loss => Readable.Line(loss)))}\n"
            + $"A takeover now would lose the data that {dialect} has not delivered, so {name} still runs {dialect}. "
            + $"Try again when it delivers, or accept the loss: sudo weir takeover --force {name}";

    private static string Describe(FirstDelivery? delivery, NodeSettings settings) => delivery switch
    {
        null => "",
        { Lines: > 0 } => $" {delivery.Lines} lines delivered so far.",
        { Retries: > 0 } => "\nWarning: the endpoint does not accept pushes: see `sudo weir status`. Weir keeps new "
            + $"lines on disk, but those that {settings.Dialect} had read and not yet delivered are lost.",
        _ => " No lines delivered yet.",
    };

    private static async Task PrintVariablesAsync(
        string unit, IReadOnlyCollection<string> applied, bool isPackagedInUse, TextWriter output)
    {
        if (applied.Count > 0)
            output.WriteLine($"Copied from {UnitEnvironment.PackagedFile}: {string.Join(", ", applied)}");
        var environment = new UnitEnvironment(await ServiceUnit.ShowAsync(unit)) { IsPackagedInUse = isPackagedInUse };
        foreach (var setting in environment.FindUnread())
            output.WriteLine(Readable.Line($"Warning: {setting.Cause}: {setting.Remedy}"));
    }

    private static async Task<string> GiveAsync(string name, bool isForced, TextWriter output)
    {
        var service = new ForeignService(name);
        if (!service.StartsWeir && OwnInstallation.Current.IsInContainer)
        {
            return "in a container, the image decides which program runs: wait until `weir lanes` shows no backlog, "
                + "remove the flags that only Weir knows, and recreate the container with the original image";
        }

        if (service.IsFinished) return $"the takeover of {name} is finished: Weir runs as weir.service";
        if (service.StartsWeir && !isForced && !(await ServiceUnit.ShowAsync(service.Unit)).HasFile)
            return $"the unit file of {name} is gone, so it could not start again: reinstall its package first";
        return service.StartsWeir ? await CreateSwitch(service, output).GiveBackAsync(isForced)
            : $"{name} has not been taken over: {service.DropIn} does not exist";
    }

    private static ServiceSwitch CreateSwitch(ForeignService service, TextWriter output) =>
        new(service, output, () => Task.Delay(SettleTime));

    /// <returns>Null if Promtail's server is disabled.</returns>
    internal static IPEndPoint? FindListener(NodeSettings settings, ReadConfiguration read) =>
        settings.Address ?? (settings.Dialect != Dialect.Promtail ? ListenEndpoint.Default
            : ListenEndpoint.TryParse(read.ListenAddress ?? NodeSettings.PromtailPort, IPAddress.Any, out var listens)
                ? listens : null);
}
