using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Collectors;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary><c>weir rollout</c>: shows which nodes have which configuration, and why a rollout has stopped.</summary>
internal static class RolloutCommand
{
    // The characters of a version's hash that are shown, which are enough to tell versions apart.
    private const int VersionShown = 8;

    public static Command Create()
    {
        var options = new AdminClient.Options(
            AdminAddress.Option("Address of `weir serve-config`.", "127.0.0.1:12347"));
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var command = new Command(
            "rollout", "Show the progress of a `weir serve-config` rollout.") { json };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            if (parsed.GetValue(json)) return await client.PrintAsync(RolloutRoutes.Path, token);
            var view = await client.GetAsync<RolloutView>(RolloutRoutes.Path, token);
            Print(view, client.Screen);
            return view.Files.All(file => file.Stopped.Length + file.Mistake.Length == 0)
                ? ExitCodes.Done : ExitCodes.Failed;
        }, cancel));
        command.Add(CreateForget(options));
        return command;
    }

    public static void Print(RolloutView view, Screen screen)
    {
        var files = new TextTable(new Column("file") { IsWhole = true }, "version", "updated", "state");
        foreach (var file in view.Files)
            files.Add(file.Name, Short(file.Version), $"{file.Updated} of {file.Nodes}", StateOf(file));
        files.Print(screen);
        if (view.Files.Count == 0)
        {
            screen.WriteLine(
                "No file is served: add default.alloy, or a file for a node, to the folder.", Tone.Warning);
        }

        foreach (var file in view.Files)
        {
            if (file.Stopped.Length > 0)
                screen.WriteLine($"rollout of {file.Name} stopped: {file.Stopped}", Tone.Bad);
            foreach (var line in file.Mistake.Split('\n').Where(line => line.Length > 0))
                screen.WriteLine(line, Tone.Bad);
        }

        if (view.Nodes.Count == 0) return;
        screen.WriteLine();
        var nodes = new TextTable(new Column("node") { IsWhole = true }, "file", "version", "asked", "state");
        foreach (var node in view.Nodes)
            nodes.Add(
                node.Name, node.File, Short(node.Given),
                $"{Readable.Duration((view.Time - node.SeenAt).TotalSeconds)} ago", StateOf(node));
        nodes.Print(screen);
    }

    private static Cell StateOf(FileView file) => file.Mistake.Length > 0 ? new Cell("has errors", Tone.Bad)
        : file.Stopped.Length > 0 ? new Cell("stopped", Tone.Bad)
        : file.Updated < file.Nodes ? new Cell("rolling out", Tone.Warning)
        : new Cell("done", Tone.Good);

    private static Cell StateOf(FleetNode node) =>
        node.Outcome == ConfigurationOutcome.Failed ? new Cell("rejected", Tone.Bad)
        : node.File.Length == 0 ? new Cell("no matching file", Tone.Bad)
        : node.Trouble.Length > 0 ? new Cell(node.Trouble, Tone.Bad)
        : node.RunsSince is null ? new Cell("not confirmed yet", Tone.Warning)
        : new Cell("running", Tone.Good);

    private static string Short(string version) => version.Length > VersionShown ? version[..VersionShown] : version;

    private static Command CreateForget(AdminClient.Options options)
    {
        var node = new Argument<string>("NODE") { Description = "Name or id of the node." };
        var command = new Command("forget", "Stop waiting for a node that was permanently removed.") { node };
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var (isDone, text) = await client.PostTextAsync(
                $"{RolloutRoutes.Path}/nodes/{Uri.EscapeDataString(parsed.GetValue(node)!)}/forget", token);
            (isDone ? client.Output : client.Errors).WriteLine(Readable.Line(text));
            return isDone ? ExitCodes.Done : ExitCodes.Failed;
        }, cancel));
        return command;
    }
}
