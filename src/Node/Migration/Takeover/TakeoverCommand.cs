using System.CommandLine;
using System.ComponentModel;
using System.Globalization;
using System.Net;
using Weir.Node.Configuration;
using Weir.Node.Platform.Http.Clients;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.LocalService;
using Weir.Node.Settings;
using Weir.Node.Terminal;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Node.Migration.Takeover;

/// <summary><c>weir takeover</c> makes a Promtail or Alloy service run Weir instead, and <c>weir giveback</c> restores
/// its own program. Each program resumes where the other stopped.</summary>
internal static class TakeoverCommand
{
    private const string Metric = "loki_write_sent_entries_total";

    /// <summary>How long to wait for the first delivered line. A quiet host may have none.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(15);

    /// <summary>How long giveback lets Weir run if it had to start it.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    /// <param name="finishAsync">Implements <c>--finish</c>. It returns why it failed, or "".</param>
    public static Command CreateTakeover(Func<ForeignService, TextWriter, Task<string>> finishAsync)
    {
        var finish = new Option<bool>("--finish")
        {
            Description = "Move a service that was taken over to weir.service, with its configuration, credentials, "
                + "environment and storage. The old package can then be removed.",
        };
        return Create(
            "takeover", "Switch a Promtail or Alloy systemd service to Weir. It keeps its configuration, user and "
                + "positions. If Weir fails to start, the service is restored.", [finish],
            (parsed, service, output) => parsed.GetValue(finish)
                ? finishAsync(new ForeignService(service), output) : TakeAsync(service, output));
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
                problem = $"{unable.Message} (this needs root and systemd)";
            }

            if (problem.Length == 0) return ExitCodes.Done;
            streams.Error.WriteLine($"weir: {problem}");
            return ExitCodes.Failed;
        });
        return command;
    }

    /// <returns>Why the takeover failed, or "" on success.</returns>
    private static async Task<string> TakeAsync(string name, TextWriter output)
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
        var host = new HostInspection { ChecksNetwork = true };
        var read = new ConfigurationReader(settings.Stability, settings.Format, host).ReadPath(settings.Configuration!);
        if (read.Plans is null)
            return $"{string.Join("\n\n", read.Errors)}\n\nWeir cannot run this configuration: {name} was not changed";
        var positions = Path.GetFullPath(read.PositionsFile ?? Path.Combine(settings.AlloyPath, "."));
        var isTemporary = new PromtailStorage(Environment.GetEnvironmentVariable).IsTemporary(positions);
        if (isTemporary && positions.Contains("/tmp/", StringComparison.Ordinal)
            && await service.HasDisconnectedTmpAsync())
            return $"a restart of {name} deletes {positions} (PrivateTmp=disconnected): move it to a StateDirectory";
        var packaged = await ServiceUnit.ShowAsync(ServiceUnit.Packaged);
        var isAlone = packaged.Phase is ServicePhase.Stopped or ServicePhase.Failed;
        var isPackagedInUse = !isAlone || await PackagedService.IsInUseAsync();
        var variables = TakeoverVariables.Select(
            TakeoverVariables.ReadPackagedFile(), running.Variables, isPackagedInUse);
        problem = await CreateSwitch(new ForeignService(name) { Variables = variables, IsAlone = isAlone }, output)
            .TakeOverAsync(command, needsStateDirectory: isTemporary && settings.StoragePath.Length == 0);
        if (problem.Length > 0) return problem;

        if (host.IsDualStack)
            foreach (var hint in ListIPv4Hints(settings, read)) output.WriteLine(hint);
        var delivery = FindListener(settings, read) is not { Port: > 0 } listens ? ""
            : await CountDeliveredAsync(listens) is > 0 and var lines ? $" {lines} lines delivered so far."
            : " No lines delivered yet.";
        output.WriteLine(
            $"{name} runs Weir, from where {settings.Dialect} stopped.{delivery}\nTo undo: weir giveback {name}");
        output.WriteLine($"Before you remove the package of {settings.Dialect}: weir takeover {name} --finish");
        await PrintVariablesAsync(service.Unit, variables.Keys, isPackagedInUse, output);
        return "";
    }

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
        if (service.IsFinished) return $"the takeover of {name} is finished: Weir runs as weir.service";
        if (service.StartsWeir && !isForced && !(await ServiceUnit.ShowAsync(service.Unit)).HasFile)
            return $"the unit file of {name} is gone, so it could not start again: reinstall its package first";
        return service.StartsWeir ? await CreateSwitch(service, output).GiveBackAsync(isForced)
            : $"{name} has not been taken over: {service.DropIn} does not exist";
    }

    private static ServiceSwitch CreateSwitch(ForeignService service, TextWriter output) =>
        new(service, output, () => Task.Delay(SettleTime));

    /// <summary>Returns a hint for each listener that accepted IPv6 before the takeover of a dual-stack host, and no
    /// longer does.</summary>
    internal static IEnumerable<string> ListIPv4Hints(NodeSettings settings, ReadConfiguration read)
    {
        if (FindListener(settings, read) is { } listens && listens.Address.Equals(IPAddress.Any))
        {
            yield return $"Unlike {settings.Dialect}, Weir accepts only IPv4 on {listens}. To accept IPv6 too, set the "
                + $"HTTP server's listen address to [::]:{listens.Port}.";
        }

        foreach (var finding in read.Findings.Where(finding => finding.Code == Ipv4ListenerCheck.Code))
            yield return DiagnosticRenderer.Render(finding).TrimEnd();
    }

    /// <returns>Null if Promtail's server is disabled.</returns>
    internal static IPEndPoint? FindListener(NodeSettings settings, ReadConfiguration read) =>
        settings.Address ?? (settings.Dialect != Dialect.Promtail ? ListenEndpoint.Default
            : ListenEndpoint.TryParse(read.ListenAddress ?? NodeSettings.PromtailPort, IPAddress.Any, out var listens)
                ? listens : null);

    private static async Task<long> CountDeliveredAsync(IPEndPoint listens)
    {
        var host = listens.Address.Equals(IPAddress.Any) || listens.Address.Equals(IPAddress.IPv6Any)
            ? IPAddress.Loopback : listens.Address;
        using var client = new HttpClient(Dialer.CreateHandler());
        client.BaseAddress = new Uri($"http://{new IPEndPoint(host, listens.Port)}");
        using var late = new CancellationTokenSource(DeliveryTime);
        try
        {
            while (true)
            {
                var sum = (await client.GetStringAsync("/metrics", late.Token)).Split('\n')
                    .Where(line => line.StartsWith(Metric, StringComparison.Ordinal))
                    .Sum(line => double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture));
                if (sum > 0) return (long)sum;
                await Task.Delay(AskAgainAfter, late.Token);
            }
        }
        catch (Exception unknown) when (unknown is HttpRequestException or OperationCanceledException)
        {
            return 0;
        }
    }
}
