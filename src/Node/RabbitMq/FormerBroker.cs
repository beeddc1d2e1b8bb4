using Weir.Node.Spool;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.RabbitMq;

/// <summary>Detects storage that was used with RabbitMQ. The broker may still hold lines that the spool has released.
/// </summary>
internal static class FormerBroker
{
    /// <summary>Only a node with a broker creates these files.</summary>
    private static readonly string[] FileNames = [EpochFile.FileName, HandoverLedger.FileName];

    /// <summary>Call it at each start without a broker.</summary>
    /// <param name="spool">The spool's folder.</param>
    public static void WarnIfUsed(string spool, IProcessLog log)
    {
        var found = FileNames.Select(name => Path.GetFullPath(Path.Combine(spool, name))).Where(File.Exists).ToList();
        if (found.Count == 0) return;
        log.Write(LogSeverity.Warn, "cluster",
            "this storage was used with RabbitMQ, but the node started without a broker: undelivered lines may remain "
            + "in the broker. Keep RabbitMQ and a writer with the former broker settings running until `rabbitmqctl "
            + "list_queues` shows empty queues (docs/reference/rabbitmq.md). Then delete these files to clear this "
            + "warning",
            new LogField("files", string.Join(' ', found.Select(path => path + "*"))));
    }
}
