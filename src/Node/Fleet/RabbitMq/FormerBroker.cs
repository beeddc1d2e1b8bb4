using Weir.Node.Fleet.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Detects storage that was used with RabbitMQ. The broker may still hold lines that the spool has released.
/// </summary>
internal static class FormerBroker
{
    /// <summary>Only a node with a broker creates these files.</summary>
    private static readonly string[] FileNames = [EpochFile.FileName, HandoverLedger.FileName];

    /// <summary>Logs a warning if the spool's folder was used with RabbitMQ. Call it at each start without a
    /// broker.</summary>
    /// <param name="spool">The spool's folder.</param>
    /// <returns>A function that returns the warning for <c>weir status</c> until the files are deleted.</returns>
    public static Func<IEnumerable<ComponentState>> WarnIfUsed(string spool, IProcessLog log, DateTimeOffset now)
    {
        var folder = Path.GetFullPath(spool);
        var found = FileNames.Select(name => Path.Combine(folder, name)).Where(File.Exists).ToList();
        if (found.Count == 0) return () => [];
        var fault = BrokerFaults.Abandoned.Create(folder)
            .With("files", $"{EpochFile.FileName} {HandoverLedger.FileName}*");
        log.Write(LogSeverity.Warn, "cluster", $"the node started without its former broker: {fault.Message}");
        var warning = ComponentState.Create("cluster.former_broker", fault, now);
        return () =>
        {
            if (found.Exists(File.Exists)) return [warning];
            found = [];
            return [];
        };
    }
}
