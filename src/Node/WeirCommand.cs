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
    /// <summary>Creates the root command. If the whole command line is <c>health</c>, only that subcommand is added. A
    /// container's health check runs it every ten seconds, and in the image that is built without ahead-of-time
    /// compilation, the JIT would otherwise compile the setup of all other commands each time.</summary>
    public static RootCommand CreateFor(IReadOnlyList<string> arguments) =>
        arguments is ["health"] ? [HealthCommand.Create()] : Create();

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
        var root = new RootCommand(
            "Weir collects logs, metrics and traces, and delivers them to Loki, Prometheus and OTLP endpoints.");
        foreach (var command in commands.OrderBy(command => CommandGuide.GetPlace(command.Name))) root.Add(command);
        root.Options.OfType<HelpOption>().Single().Action = new GuidedHelp();
        return root;
    }
}
