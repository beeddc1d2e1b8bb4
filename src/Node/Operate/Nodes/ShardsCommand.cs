using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Nodes;

/// <summary><c>weir shards</c> lists shards with their owners. <c>weir shards rebalance</c> redistributes them among
/// the writers.</summary>
internal static class ShardsCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var command = new Command("shards", "List the shards with their owners.") { json };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            const string path = "/api/v1/shards";
            if (parsed.GetValue(json)) return await client.PrintAsync(path, token);
            var shards = await client.GetAsync<List<ShardView>>(path, token);
            Print(shards, await client.GetNamesAsync(token), client.Screen);
            return ExitCodes.Done;
        }, cancel));

        var rebalance = new Command("rebalance", "Redistribute the shards among the writers.");
        rebalance.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var writers = await client.PostAsync<List<WriterRebalanced>>("/api/v1/shards/rebalance", null, token);
            var names = await client.GetNamesAsync(token);
            var table = new TextTable(new Column("writer") { IsWhole = true }, "handed back", "error");
            foreach (var writer in writers)
                table.Add(names.Of(writer.Node), Readable.Count(writer.GivenBack), new Cell(writer.Error, Tone.Bad));
            table.Print(client.Screen);
            return writers.Any(writer => writer.Error.Length > 0) ? ExitCodes.Failed : ExitCodes.Done;
        }, cancel));
        command.Add(rebalance);
        return command;
    }

    private static void Print(List<ShardView> shards, NodeNames names, Screen screen)
    {
        var table = new TextTable(
            "destination", "shard", "owner", "ready", new Column("in hand") { LeftOut = 2 }, "oldest",
            new Column("parked lanes") { LeftOut = 1 });
        foreach (var shard in shards)
        {
            var (id, number) = (shard.Destination, Readable.Count(shard.Shard));
            if (shard.Owner.Length == 0)
            {
                // Show the numbers as unknown, because only a shard's owner reports them.
                table.Add(
                    id, number, new Cell("none", Tone.Bad), Readable.Unknown, Readable.Unknown, Readable.Unknown,
                    Readable.Unknown);
                continue;
            }

            table.Add(
                id, number, names.Of(shard.Owner), Readable.Count(shard.Ready), Readable.Count(shard.Unacknowledged),
                Readable.Duration(shard.OldestAgeSeconds), Readable.Count(shard.ParkedLanes));
        }

        table.Print(screen);
    }
}
