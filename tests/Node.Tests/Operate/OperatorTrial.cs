using System.CommandLine;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.LiveTail;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Search;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Node.Watch.Services;
using Weir.Support;

namespace Weir.Node.Tests.Operate;

/// <summary>Runs the commands that ask a running node, against a real listener.</summary>
public abstract class OperatorTrial : CommandTrial
{
    private protected static string Host => HostName.Short;

    private protected static ScriptedPushClient Always(int status) =>
        new((_, _) => ValueTask.FromResult(ScriptedPushClient.Status(status)));

    private protected static RootCommand Root() =>
    [
        StatusCommand.Create(), NodesCommand.Create(), ShardsCommand.Create(), LanesCommand.Create(terminal: null),
        TailCommand.Create(), DrainCommand.Create(terminal: null), DeadLettersCommand.Create(),
        HealthCommand.Create(), LedgerCommand.Create(), AuditCommand.Create(), ReloadCommand.Create(),
        SupportCommand.Create(), LogsCommand.Create(), ServicesCommand.Create(),
    ];

    private protected Task<int> RunAsync(ClusterRig rig, params string[] arguments) =>
        InvokeAsync(Root(), [.. arguments, "--addr", Address(rig)]);

    private protected static string Address(ClusterRig rig) => rig.Admin.Address.Authority;
}
