using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Nodes;

/// <summary><c>weir drain NODE</c> makes a node hand over or finish its work, and then stop.</summary>
internal static class DrainCommand
{
    /// <param name="terminal">The input for confirmations. Null if the command is not interactive.</param>
    public static Command Create(TextReader? terminal)
    {
        var options = new AdminClient.Options();
        var node = new Argument<string?>("NODE")
        {
            Description = "Name or id of the node. Default: the node at --addr, after confirmation.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation." };
        var command = new Command("drain", "Stop a node after it has finished or handed over its work.") { node, yes };
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            // Read the cluster's state before the drain, because the node that answers this command may be the one that
            // stops.
            var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster", token);
            var names = AdminClient.NamesOf(cluster.Members);
            var wanted = parsed.GetValue(node);
            // A script or a preStop hook has no terminal, so it drains without confirmation.
            if (wanted is null && terminal is not null && !parsed.GetValue(yes) && !await Confirmation.AskAsync(
                $"Drain {names.Of(cluster.Node)}? It will finish or hand over its work, and then stop.", terminal,
                client, token))
            {
                client.Errors.WriteLine("weir: nothing was drained");
                return ExitCodes.Failed;
            }

            var drained = await client.PostAsync<DrainAnswer>(
                $"{AdminClient.PathOf(wanted ?? cluster.Node, names)}/drain", null, token);
            PrintResult(cluster, drained.Node, names.Of(drained.Node), client);
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static void PrintResult(ClusterAnswer cluster, string node, string name, AdminClient client)
    {
        var letters = cluster.Members.FirstOrDefault(member => member.Id == node)?.Spool?.DeadLetters ?? 0;
        var backlog = cluster.Lanes.Where(lane => lane.Node == node && lane.BacklogBytes > 0).ToList();
        var waits = cluster.Broker is null && (backlog.Count > 0 || cluster.IsFleetWithoutBroker());
        client.Output.WriteLine($"node {name} is draining and will stop{(waits ? " when its spool is empty" : "")}");
        foreach (var lane in backlog)
        {
            var tenant = lane.Tenant.Length > 0 ? $" (tenant {lane.Tenant})" : "";
            var state = lane.KnownState == LaneState.Orphaned
                ? "not delivered by the drain, because the endpoint is no longer configured" : lane.State;
            client.Output.WriteLine(Readable.Line(
                $"backlog: {Amount.Bytes(lane.BacklogBytes)} for {lane.Endpoint}{tenant}, {state}"));
        }

        if (letters > 0) client.Output.WriteLine($"not delivered by the drain: {Amount.Of(letters, "dead letter")}");
        if (waits && backlog.Count > 0) client.Output.WriteLine("Keep its storage until the process has ended.");
    }
}
