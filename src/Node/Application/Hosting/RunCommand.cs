using System.CommandLine;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Application.Settings;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Hosting;

/// <summary><c>weir run [PATH]</c>, with Alloy's flags where they exist.</summary>
internal static class RunCommand
{
    public static Command Create()
    {
        var flags = new RunFlags();
        var command = new Command("run", "Start a node.");
        flags.AddTo(command);
        var idle = new IdleFlags();
        idle.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            if (!flags.TryRead(parsed, out var settings, out var problem))
            {
                parsed.InvocationConfiguration.Error.WriteLine($"weir: {problem}");
                return Task.FromResult(ExitCodes.Misused);
            }

            HeapLimit.Apply();
            settings = settings with { ExpectsPeers = parsed.GetValue<bool>("--cluster.enabled") };
            var log = new ProcessLog(Console.Error, TimeProvider.System) { LevelAsked = flags.LogLevel(parsed) };
            foreach (var flag in idle.Given(parsed))
                log.Write(LogSeverity.Warn, "node", "this flag has no effect", new LogField("flag", flag));
            return flags.IsDryRun(parsed)
                ? new DryRun(settings, log, Console.Out).RunAsync(cancel)
                : NodeProcess.RunAsync(settings, log, cancel);
        });
        return command;
    }
}
