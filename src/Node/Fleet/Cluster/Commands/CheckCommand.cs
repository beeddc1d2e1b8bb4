using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster check</c>: tests the network paths of all nodes, and reports whether the fleet survives the
/// loss of one writer.</summary>
internal static class CheckCommand
{
    /// <summary>If the output is piped, a progress line is printed once per this many polls.</summary>
    private const int PollsPerLine = 10;

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var command = new Command("check", "Test whether the fleet survives the loss of any one writer.") { json };
        var options = new AdminClient.Options();
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, stop) =>
        {
            var report = await AwaitAsync(client, await StartAsync(client, stop), stop);
            if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(report));
            else Print(report, client.Screen);
            return report.Verdict switch
            {
                CheckVerdict.Survives => ExitCodes.Done,
                CheckVerdict.Fails => ExitCodes.Failed,
                _ => ExitCodes.Undecided,
            };
        }, cancel, failure: ExitCodes.Undecided));
        return command;
    }

    /// <summary>Starts the fleet check. A host that cannot ask a writer tests its own paths instead.</summary>
    private static async Task<CheckReport> StartAsync(AdminClient client, CancellationToken cancel)
    {
        try
        {
            return await client.PostAsync<CheckReport>(CheckReport.FleetRoute, null, cancel);
        }
        catch (AdminRefusalException refused)
        {
            var reason = refused.IsUnknownRoute
                ? "this command needs a fleet of hosts and writers; `weir cluster create` starts a fleet"
                : refused.Message;
            try
            {
                var own = await client.PostAsync<CheckReport>(CheckReport.HostRoute, null, cancel);
                return own with { Notes = [$"The fleet was not tested: {reason}"] };
            }
            catch (AdminRefusalException)
            {
                throw new AdminRefusalException(reason);
            }
        }
    }

    private static async Task<CheckReport> AwaitAsync(AdminClient client, CheckReport report, CancellationToken cancel)
    {
        var startedAt = report.StartedAt;
        var isTerminal = client.Screen.Width is not null;
        for (var polls = 1; report.IsRunning; polls++)
        {
            var progress = report.Nodes > 0 ? $"Testing paths: {report.Tested} of {report.Nodes} nodes" : "Starting";
            if (isTerminal) client.Errors.Write($"\r{progress}");
            else if (polls % PollsPerLine == 0) client.Errors.WriteLine(progress);
            await Task.Delay(PollEvery, TimeProvider.System, cancel);
            report = await client.GetAsync<CheckReport>(CheckReport.FleetRoute, cancel);
            if (report.StartedAt >= startedAt) continue;
            throw new AdminRefusalException("the writer that ran the check no longer answers: run the command again");
        }

        if (isTerminal) client.Errors.Write("\r\e[K");
        return report;
    }

    private static void Print(CheckReport report, Screen screen)
    {
        var table = new TextTable("from", "to", new Column("address") { IsWhole = true }, "result");
        foreach (var group in report.Groups)
        {
            var from = PathGroups.Abbreviate(group.Names, group.Count);
            if (group.Count > 1) from = $"{Amount.Of(group.Count, "host")}: {from}";
            foreach (var path in group.Paths)
            {
                var target = path.Kind == PathKind.Actor ? $"{path.Target} (actor port)" : path.Target;
                table.Add(from, target.Length > 0 ? target : "-", path.Address, Describe(path));
                from = "";
            }
        }

        table.Print(screen);
        screen.WriteLine();
        var tone = report.Verdict switch
        {
            CheckVerdict.Survives => Tone.Good,
            CheckVerdict.Fails => Tone.Bad,
            _ => Tone.Warning,
        };
        foreach (var sentence in report.Summary) screen.WriteLine(sentence, tone);
        foreach (var note in report.Notes) screen.WriteLine(note);
    }

    private static Cell Describe(PathView path) => path.State switch
    {
        PathState.Working when path.Cause.Length > 0 => new Cell($"ok: {path.Cause}"),
        PathState.Working => new Cell("ok", Tone.Good),
        PathState.Unused => new Cell($"unused: {path.Cause}"),
        PathState.Failing => new Cell($"failing: {path.Cause}", Tone.Bad),
        _ => new Cell($"unknown: {path.Cause}", Tone.Warning),
    };
}
