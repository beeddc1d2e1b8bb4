using System.CommandLine;
using System.CommandLine.Help;
using Weir.Node.Application.Checking;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Application.Hosting;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Application.Wiring;
using Weir.Node.Fleet.Cluster.Commands;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node;

/// <summary>The commands of all features, as one program.</summary>
/// <remarks><c>run</c> is the node itself: <see cref="NodeProcess"/> shows what it does.</remarks>
internal static class WeirCommand
{
    /// <summary>Creates the root command, with only the subcommand that is called where the others would be costly. A
    /// container's health check runs <c>health</c> every ten seconds, and <c>run</c> keeps all commands in memory for
    /// as long as the node runs.</summary>
    public static RootCommand CreateFor(IReadOnlyList<string> arguments) => arguments switch
    {
        ["health"] => CreateRoot([HealthCommand.Create()]),
        ["run", ..] => CreateRoot([RunCommand.Create()]),
        _ => Create(),
    };

    public static RootCommand Create() => Create(ServiceFinder.HasSystemd);

    /// <param name="hasSystemd">With systemd, <c>validate</c> needs no path.</param>
    public static RootCommand Create(bool hasSystemd)
    {
        AdoptService? adoptService = hasSystemd ? ServiceCommand.AdoptAsync : null;
        Command[] commands =
        [
            RunCommand.Create(),
            ClusterCommand.Create(ClusterStartCommands.CreateCreate(), ClusterStartCommands.CreateJoin(adoptService)),
            .. FeatureList.Create(new NodeTies()).SelectMany(feature => feature.CreateCommands()),
            ConfigCommand.Create(PlanCommand.Create(), PlanCommand.ReviewAsync),
            .. CheckingFeature.CreateCommands(adoptService),
            .. MigrationFeature.CreateCommands(),
            CompletionCommand.Create(), ManualCommand.Create(), HelpCommand.Create(), HelpCommand.CreateVersion(),
        ];
        return CreateRoot(commands.OrderBy(command => CommandGuide.GetPlace(command.Name)));
    }

    private static RootCommand CreateRoot(IEnumerable<Command> commands)
    {
        var root = new RootCommand(
            "Weir collects logs, metrics and traces, and delivers them to Loki, Prometheus and OTLP endpoints.");
        foreach (var command in commands) root.Add(command);
        root.Options.OfType<HelpOption>().Single().Action = new GuidedHelp();
        return root;
    }
}
