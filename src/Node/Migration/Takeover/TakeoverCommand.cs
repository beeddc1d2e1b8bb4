using System.CommandLine;
using System.ComponentModel;
using System.Globalization;
using System.Net;
using Weir.Node.Configuration;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Settings;
using Weir.Node.Spool;
using Weir.Node.Terminal;

namespace Weir.Node.Migration.Takeover;

/// <summary><c>weir takeover</c> and <c>weir giveback</c>: a service of Promtail or Alloy starts Weir instead, and its
/// own program again. Each goes on where the other stopped.</summary>
internal static class TakeoverCommand
{
    private const string Metric = "loki_write_sent_entries_total";

    /// <summary>A quiet host has no line to show.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    public static Command CreateTakeover() => Create(
        "takeover", "Let a systemd service of Promtail or Alloy run Weir in its place: same configuration, user and "
        + "positions. If Weir does not start, the service is as before.", [],
        (_, service, output) => TakeAsync(service, output));

    public static Command CreateGiveback()
    {
        var force = new Option<bool>("--force")
        {
            Description = "Also when lines wait for delivery: they stay in Weir's spool.",
        };
        return Create("giveback", "Let a service that Weir has taken over run its own program again, from where Weir "
            + "stopped.", [force], (parsed, service, output) => GiveAsync(service, parsed.GetValue(force), output));
    }

    private static Command Create(
        string name, string description, Option[] options,
        Func<ParseResult, string, TextWriter, Task<string>> run)
    {
        var service = new Argument<string>("SERVICE") { Description = "Its name, as in `systemctl status promtail`." };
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

    /// <returns>Why it failed; "": it did not.</returns>
    private static async Task<string> TakeAsync(string name, TextWriter output)
    {
        var service = new ForeignService(name);
        if (service.StartsWeir) return $"{name} runs Weir already: {service.File}";
        if (await service.FindProcessAsync() is not { } process) return $"{name} does not run: start it first";
        if (!RunningCommand.TryRead(process, out var settings, out var problem)) return problem;
        var read = new ConfigurationReader(settings.Stability, settings.Format, new HostInspection())
            .ReadPath(settings.Configuration!);
        if (read.Plans is null)
            return $"{string.Join("\n\n", read.Errors)}\n\nWeir cannot run this configuration: {name} was left alone";
        problem = await service.TakeAsync(Environment.ProcessPath!);
        if (problem.Length > 0) return problem;
        problem = await service.RunAsync("restart");
        if (problem.Length > 0)
        {
            _ = await service.GiveAsync();
            var back = await service.RunAsync("restart");
            return $"{problem}\nWeir did not start: {(back.Length > 0 ? back : $"{name} runs its own program again")}";
        }

        var lines = await CountDeliveredAsync(settings, read);
        output.WriteLine($"{name} runs Weir, from where {settings.Dialect} stopped. "
            + (lines > 0 ? $"{lines} lines are delivered." : "No line has come yet.")
            + $"\nBack: weir giveback {name}");
        return "";
    }

    private static async Task<string> GiveAsync(string name, bool isForced, TextWriter output)
    {
        var service = new ForeignService(name);
        if (!service.StartsWeir) return $"{name} runs its own program: there is no {service.File}";
        var process = await service.FindProcessAsync();
        NodeSettings? settings = null;
        if (process is not null && !RunningCommand.TryRead(process, out settings, out var problem)) return problem;
        problem = await service.RunAsync("stop");
        if (problem.Length > 0) return problem;
        if (settings is not null && !isForced && CountWaiting(settings) is var waiting and > 0)
        {
            _ = await service.RunAsync("start");
            return $"{waiting} lines wait for an endpoint that does not take them: Weir goes on until it does. --force "
                + "gives back all the same";
        }

        problem = await service.GiveAsync();
        if (problem.Length == 0) problem = await service.RunAsync("start");
        if (problem.Length == 0) output.WriteLine($"{name} runs its own program again, from where Weir stopped.");
        return problem;
    }

    private static long CountWaiting(NodeSettings settings)
    {
        var early = new ConfigurationReader(settings.Stability, settings.Format, new HostInspection())
            .ReadPath(settings.Configuration!);
        using var spool = StoppedSpool.Open(settings.StoredBeside(early.PositionsFile).SpoolPath);
        return spool.Waiting;
    }

    private static async Task<long> CountDeliveredAsync(NodeSettings settings, ReadConfiguration read)
    {
        var listens = settings.Address ?? ListenEndpoint.Default;
        if (settings.Address is null && settings.Dialect == Dialect.Promtail)
            _ = ListenEndpoint.TryParse(read.ListenAddress ?? NodeSettings.PromtailPort, IPAddress.Any, out listens);
        var host = listens.Address.Equals(IPAddress.Any) || listens.Address.Equals(IPAddress.IPv6Any)
            ? IPAddress.Loopback : listens.Address;
        using var client = new HttpClient { BaseAddress = new Uri($"http://{new IPEndPoint(host, listens.Port)}") };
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
