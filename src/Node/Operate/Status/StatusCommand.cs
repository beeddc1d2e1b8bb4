using System.CommandLine;
using System.Globalization;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Status;

/// <summary><c>weir status</c> shows the cluster's health, its problems with their remedies, and its nodes and
/// destinations. Any node can answer.</summary>
internal static class StatusCommand
{
    /// <summary>The maximum number of troubled lanes that are printed. <c>weir lanes</c> lists all.</summary>
    private const int TroubledMax = 20;

    public static Command Create()
    {
        var options = new AdminClient.Options();
        var json = new Option<bool>("--json")
        {
            Description = "Print JSON from /api/v1/cluster, or from /api/v1/actors with --tree.",
        };
        var tree = new Option<bool>("--tree")
        {
            Description = "Show the node's actor tree, with the cause of each restart.",
        };
        var check = new Option<string?>("--check")
        {
            Description = "Print only the problems. Exits with 1 if there are any, or 2 if the node cannot be queried. "
                + "With --check error, warnings do not affect the exit code.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        check.AcceptOnlyFromAmong("warning", "error");
        var command = new Command("status", "Show health, problems and how to fix them.")
        {
            json, tree, check,
        };
        options.AddTo(command, canBeWatched: true);
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(check) is not null && (parsed.GetValue(json) || parsed.GetValue(tree)))
                parsed.AddError("--check cannot be combined with --json or --tree");
        });
        command.SetAction((parsed, cancel) => parsed.GetResult(check) is not null
            ? options.AskAsync(
                parsed, (client, token) => CheckAllAsync(client, parsed.GetValue(check) == "error", token), cancel,
                failure: ExitCodes.Undecided)
            : options.AskAsync(parsed, (client, token) => (parsed.GetValue(tree), parsed.GetValue(json)) switch
            {
                (true, true) => client.PrintAsync("/api/v1/actors", token),
                (true, false) => PrintTreeAsync(client, token),
                (false, true) => client.PrintAsync("/api/v1/cluster", token),
                _ => PrintAllAsync(client, token),
            }, cancel));
        return command;
    }

    private static Task<int> CheckAllAsync(AdminClient client, bool errorsOnly, CancellationToken cancel) =>
        client.Others.CheckAllAsync(client, (node, token) => CheckAsync(node, errorsOnly, token), cancel);

    private static async Task<int> PrintAllAsync(AdminClient client, CancellationToken cancel)
    {
        var code = await PrintAsync(client, cancel);
        await client.Others.CheckAsync(client, (node, token) => CheckAsync(node, errorsOnly: false, token), cancel);
        return code;
    }

    private static async Task<int> CheckAsync(AdminClient client, bool errorsOnly, CancellationToken cancel)
    {
        var check = new StatusCheck(errorsOnly ? ProblemLevel.Error : ProblemLevel.Warning, TimeProvider.System);
        var overview = await check.ReadAsync(client.GetOverviewAsync, cancel);
        ProblemText.Print(overview, client.Screen);
        return check.GetExitCode(overview);
    }

    private static async Task<int> PrintTreeAsync(AdminClient client, CancellationToken cancel)
    {
        ActorTree.Print(await client.GetAsync<ActorStatus>("/api/v1/actors", cancel), client.Screen);
        return ExitCodes.Done;
    }

    private static async Task<int> PrintAsync(AdminClient client, CancellationToken cancel)
    {
        // Send the requests concurrently, because each takes a moment in a large fleet.
        var (all, named, judged) = (
            client.GetAsync<ClusterAnswer>("/api/v1/cluster?brief=true", cancel),
            client.GetAsync<List<DestinationView>>("/api/v1/destinations", cancel), client.GetOverviewAsync(cancel));
        var alerts = FiringAlerts.ReadAsync(client, cancel);
        var (cluster, destinations) = (await all, await named);
        var overview = await judged;
        var isTerminal = client.Screen.Width is not null;

        // If Weir itself has no problems, findings go first, so that a green headline does not precede a dead service.
        var firing = await alerts;
        if (isTerminal && overview.Problems.Count == 0) firing = firing.PrintFindings(client.Screen, isFirst: true);
        ProblemText.Print(overview, client.Screen);
        if (isTerminal && overview.Problems.Count > 0) firing = firing.PrintFindings(client.Screen, isFirst: false);
        firing.Print(overview.Problems, client.Screen);
        ProblemText.PrintNotes(overview, client.Screen);
        if (overview.Problems.Count + overview.Notes.Count > 0) await BuiltInHint.PrintAsync(client, cancel);

        client.Screen.WriteLine();
        if (isTerminal && cluster is { Broker: null, Members: [var only] }) PrintAlone(cluster, only, client.Screen);
        else PrintNodes(cluster, client.Screen);
        PrintDestinations(destinations, cluster.Broker is not null, client.Screen);
        // The table of lanes repeats the problems above, so it is printed only for scripts.
        if (isTerminal) return ExitCodes.Done;
        PrintTroubled(cluster, client.Screen);
        if (destinations.Exists(one => one.WaitingFragments > 0))
            LanesCommand.ExplainWaiting(overview.Waiting.Lines, client.Screen);
        return ExitCodes.Done;
    }

    private static void PrintAlone(ClusterAnswer cluster, MemberView node, Screen screen)
    {
        screen.WriteWrapped(Describe(cluster));
        screen.WriteWrapped(
            $"{node.Name}, Weir {node.Version}, up {Readable.Duration(node.UptimeSeconds)}", prefix: "  ");
        if (node.Spool is not { } spool) return;
        screen.WriteWrapped(
            $"Disk buffer (spool): {Amount.Bytes(spool.Bytes)} of {Amount.Bytes(spool.BytesMax)} used", prefix: "  ");
    }

    private static void PrintNodes(ClusterAnswer cluster, Screen screen)
    {
        screen.WriteWrapped(Describe(cluster));
        screen.WriteLine();
        NodesCommand.Print(cluster.Members, screen);
        if (cluster.LeftOut is not { Nodes: > 0 } more) return;
        var troubled = more.TroubledNodes > 0 ? $", {more.TroubledNodes} of them with problems" : "";
        screen.WriteLine($"and {more.Nodes} more{troubled}: {screen.Suggest("weir nodes")} lists all");
    }

    private static string Describe(ClusterAnswer cluster)
    {
        if (cluster is { Broker: null, Members: [{ Roles: [NodeSelf.Agent] }] })
        {
            return "This is one host of a cluster. To see the whole fleet, run this command on a writer, or set "
                + "WEIR_TOKEN to a token from `weir cluster token --operator`.";
        }

        if (cluster.Broker is null && !cluster.IsFleetWithoutBroker())
            return cluster.WriterCluster is null ? "Standalone node" : "1 writer, no hosts connected";

        var live = cluster.Members.Where(NodesCommand.IsLive).ToList();
        var writers = live.Count(member => member.Roles.Contains(NodeSelf.Writer));
        return $"{Many(live.Count + (cluster.LeftOut?.LiveNodes ?? 0), "node")}, {Many(writers, "writer")}"
            + (cluster.IsFleetWithoutBroker() ? "" : $", {ShardsOf(cluster)}, broker: {BrokerOf(cluster)}");
    }

    private static string ShardsOf(ClusterAnswer cluster)
    {
        if (cluster.Shards.Count == 0) return "no shards";
        var orphans = cluster.Shards.Count(shard => shard.Owner.Length == 0);
        return Many(cluster.Shards.Count, "shard") + (orphans > 0 ? $" ({orphans} without an owner)" : "");
    }

    private static string BrokerOf(ClusterAnswer cluster)
    {
        if (cluster.Broker is not { } broker) return "none";
        var connected = broker.Nodes.Count > 0 ? string.Join(", ", broker.Nodes) : "not connected";
        if (broker.Alarms.Count > 0) connected += $"; ALARM: {string.Join(", ", broker.Alarms)}";
        if (broker.Disconnected.Count > 0)
        {
            var names = AdminClient.NamesOf(cluster.Members);
            connected += $"; without a connection: {string.Join(", ", broker.Disconnected.Select(names.Of))}";
        }

        // Always show the cause: without the broker, the answering node may be the only one whose state is known.
        if (broker.Troubles.Count > 0)
        {
            var (_, since, reason) = broker.Troubles.MinBy(trouble => trouble.Since)!;
            connected += $"; since {since:yyyy-MM-dd HH:mm:ss} UTC: {reason}";
        }

        return connected;
    }

    private static void PrintDestinations(List<DestinationView> destinations, bool hasBroker, Screen screen)
    {
        if (destinations.Count == 0) return;
        screen.WriteLine();
        var isPiped = screen.Width is null;
        Column[] columns = isPiped ? ["destination", "waiting", "bytes", "lag", "endpoints"]
            : ["destination", "batches", "backlog", "oldest", "endpoints"];
        var table = new TextTable(columns) { Wraps = true };
        foreach (var destination in destinations)
        {
            if (!destination.IsDefined && hasBroker)
            {
                // Only a writer of this destination can report its backlog in the broker.
                table.Add(
                    destination.Id, Readable.Unknown, Readable.Unknown, Readable.Unknown,
                    new Cell("NO WRITER DEFINES IT: its data is buffered", Tone.Bad));
                continue;
            }

            // A count of batches is easily mistaken for lines, so a terminal shows it only for a broker's backlog,
            // which has no other measure.
            var batches = isPiped || hasBroker ? Readable.Count(destination.WaitingFragments) : "";
            table.Add(
                destination.Id, batches, Readable.Bytes(destination.WaitingBytes),
                Readable.Duration(destination.LagSeconds), destination.IsDefined
                    ? string.Join(", ", destination.Endpoints) : new Cell("NO ENDPOINT", Tone.Bad));
        }

        table.Print(screen);
    }

    private static void PrintTroubled(ClusterAnswer cluster, Screen screen)
    {
        var troubled = TroubledLanes.Summarize(cluster.Lanes, AdminClient.NamesOf(cluster.Members));
        if (troubled.Count == 0) return;
        screen.WriteLine();
        LanesCommand.Print(troubled.Take(TroubledMax), cluster.Members, screen);
        if (Math.Max(troubled.Count - TroubledMax, 0) + (cluster.LeftOut?.TroubledLanes ?? 0) is > 0 and var more)
            screen.WriteLine($"and {more} more: {screen.Suggest("weir lanes")} lists all");
    }

    private static string Many(int count, string what) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {what}{(count == 1 ? "" : "s")}");
}
