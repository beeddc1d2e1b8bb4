using System.CommandLine;
using Weir.Node.Checking;
using Weir.Node.Cluster.Commands;
using Weir.Node.Hosting;
using Weir.Node.Migration;
using Weir.Node.Terminal;
using Weir.Node.Wiring;

namespace Weir.Node;

/// <summary>The commands of all features, as one program.</summary>
/// <remarks><c>run</c> is the node itself: <see cref="NodeProcess"/> shows what it does.</remarks>
internal static class WeirCommand
{
    /// <summary>Help lists these first, and in this order.</summary>
    private static readonly string[] Order =
    [
        "run", "validate", "test", "fmt", "convert", "status", "doctor", "nodes", "cluster", "shards", "lanes",
        "tenants", "ledger", "audit", "logs", "tail", "drain", "deadletters", "health", "completion", "positions",
        "shadow", "takeover", "giveback", "manual", "top", "reload", "support",
    ];

    public static RootCommand Create()
    {
        Command[] commands =
        [
            RunCommand.Create(),
            ClusterCommand.Create(ClusterStartCommands.CreateCreate(), ClusterStartCommands.CreateJoin()),
            .. FeatureList.Create(new NodeTies()).SelectMany(feature => feature.CreateCommands()),
            .. CheckingFeature.CreateCommands(),
            .. MigrationFeature.CreateCommands(),
            CompletionCommand.Create(), ManualCommand.Create(), HelpCommand.Create(), HelpCommand.CreateVersion(),
        ];
        var root = new RootCommand("Weir routes the logs of a host to Loki endpoints.");
        foreach (var command in commands.OrderBy(PlaceOf)) root.Add(command);
        return root;
    }

    private static int PlaceOf(Command command) =>
        Array.IndexOf(Order, command.Name) is >= 0 and var place ? place : Order.Length;
}
