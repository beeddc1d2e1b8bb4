using System.CommandLine;
using Weir.Node.Checking.Doctor;
using Weir.Node.Checking.Trials;
using Weir.Node.Cluster.Commands;
using Weir.Node.Configuration;
using Weir.Node.Hosting;
using Weir.Node.Migration.Promtail;
using Weir.Node.Migration.Shadow;
using Weir.Node.Migration.Takeover;
using Weir.Node.Operations.DeadLetters;
using Weir.Node.Operations.Ledger;
using Weir.Node.Operations.LiveTail;
using Weir.Node.Operations.Monitoring;
using Weir.Node.Operations.Nodes;
using Weir.Node.Operations.Status;
using Weir.Node.Operations.Top;
using Weir.Node.RemoteConfig;
using Weir.Node.RemoteConfig.Server;
using Weir.Node.Terminal;

namespace Weir.Node;

/// <summary>Every command of <c>weir</c>, one file each.</summary>
/// <remarks><c>run</c> is the node itself: <see cref="NodeProcess"/> shows what it is made of.</remarks>
internal static class WeirCommand
{
    public static RootCommand Create()
    {
        var answers = Console.IsInputRedirected ? null : Console.In; // of somebody who can be asked
        return new RootCommand("Weir routes the logs of a host to Loki endpoints.")
        {
            RunCommand.Create(),
            ValidateCommand.Create(new HostInspection()),
            TestCommand.Create(),
            FormatCommand.Create(),
            ConvertCommand.Create(),
            StatusCommand.Create(),
            DoctorCommand.Create(new HostInspection()),
            NodesCommand.Create(),
            ClusterCommand.Create(ClusterStartCommands.CreateCreate(), ClusterStartCommands.CreateJoin()),
            ShardsCommand.Create(),
            LanesCommand.Create(answers),
            LedgerCommand.Create(),
            AuditCommand.Create(),
            TailCommand.Create(),
            DrainCommand.Create(answers),
            DeadLettersCommand.Create(),
            HealthCommand.Create(),
            CompletionCommand.Create(),
            PositionsCommand.Create(),
            ShadowCommand.Create(),
            TakeoverCommand.CreateTakeover(),
            TakeoverCommand.CreateGiveback(),
            ManualCommand.Create(),
            TopCommand.Create(),
            ReloadCommand.Create(),
            SupportCommand.Create(),
            ServeConfigCommand.Create(),
            RolloutCommand.Create(),
            SignConfigCommand.Create(),
            HelpCommand.Create(),
            HelpCommand.CreateVersion(),
        };
    }
}
