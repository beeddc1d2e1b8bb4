using System.Collections.Concurrent;
using Weir.Node.Fleet.Cluster;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Watch.Alerting;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;

namespace Weir.Node.Application.Wiring;

/// <summary>The parts of a built node. <see cref="NodeBuilder"/> owns these objects, and disposes of them.</summary>
/// <param name="Host">The root of the node's supervision tree.</param>
/// <param name="Running">Lists the running components, and the entries for node-level problems that are shown beside
/// them.</param>
internal sealed record BuiltNode(
    ProcessLog Log, IFleet Fleet, ClusterLinks Links, NodeDelivery Delivery, ClusterPart Cluster, OwnLogSource OwnLog,
    ComponentFactory Factory, Graph Graph, Supervisor Host, Func<IReadOnlyList<ComponentState>> Running)
{
    private static readonly RestartPolicy FewRestarts = RestartPolicy.Forever with { FaultsMax = 5 };

    private readonly ConcurrentDictionary<string, ComponentState> _failedTasks = new();

    public IEnumerable<ComponentState> FailedTasks => _failedTasks.Select(task => task.Value);

    public required OrphanedLines Orphans { get; init; }

    /// <summary>Null in a test run, such as a validation or a dry run.</summary>
    public AlertService? Alerts { get; init; }

    /// <summary>Runs the components and the node's own log until the stop.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(
        WatchAsync("alerts", Alerts?.RunAsync(Host, Running, stop) ?? Task.CompletedTask),
        WatchAsync("components", Graph.Supervisor.RunAsync(Graph.RunAsync, RestartPolicy.Forever, stop)),
        WatchAsync("held lines", Host.CreateChild("held lines", "loop")
            .RunAsync(Orphans.RunAsync, RestartPolicy.Forever, stop)),
        WatchAsync("own log", Host.CreateChild("own log", "loop")
            .RunAsync(OwnLog.RunAsync, RestartPolicy.Forever, stop)));

    /// <summary>Runs a loop that the node can work without. If it keeps failing after restarts, it is reported as a
    /// failed task.</summary>
    public Task SuperviseAsync(string name, Func<CancellationToken, Task> run, CancellationToken stop) =>
        WatchAsync(name, Host.CreateChild(name, "loop").RunAsync(run, FewRestarts, stop));

    /// <summary>Waits for a background task of the node. If the task fails, that is logged and reported, and the node
    /// continues.</summary>
    public async Task WatchAsync(string name, Task task)
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (task.Exception?.InnerException is not ({ } fault and not OperationCanceledException)) return;
        _failedTasks[name] = ComponentState.Create(
            $"task.{name}", NodeFaults.TaskFailed.Create(name).With("exception", fault.GetType().Name),
            TimeProvider.System.GetUtcNow());
        Log.Write(LogSeverity.Error, "node", "a task has failed, and the node continues without it: restart the node",
            new LogField("task", name), new LogField("error", $"{fault.GetType().Name}: {fault.Message}"));
    }
}
