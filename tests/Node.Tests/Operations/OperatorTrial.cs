using System.CommandLine;
using Weir.Node.Operations.DeadLetters;
using Weir.Node.Operations.Ledger;
using Weir.Node.Operations.LiveTail;
using Weir.Node.Operations.Monitoring;
using Weir.Node.Operations.Nodes;
using Weir.Node.Operations.Search;
using Weir.Node.Operations.Status;
using Weir.Node.Platform;
using Weir.Node.Services;
using Weir.Node.Tests.Cluster;
using Weir.Node.Tests.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.Operations;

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
