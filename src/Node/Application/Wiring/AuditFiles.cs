using Weir.Node.Fleet.Cluster;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Wiring;

/// <summary>Keeps the <see cref="DeliveryHistory"/> and the <see cref="RecentShortfalls"/> in the spool's folder,
/// beside the counts that they explain.</summary>
/// <remarks>A disk failure never stops the node. Without the history, audits report earlier hours as unknown.</remarks>
internal static class AuditFiles
{
    public static RecentShortfalls OpenShortfalls(string folder, IProcessLog log)
    {
        var path = Path.Combine(folder, "audit-shortfalls");
        var shortfalls = RecentShortfalls.Parse(Read(path, log));
        shortfalls.Changed = text => Write(path, text, log);
        return shortfalls;
    }

    public static async Task<DeliveryHistory> OpenHistoryAsync(
        string folder, ISpool spool, ClusterLinks links, IProcessLog log, TimeProvider time)
    {
        var path = Path.Combine(folder, "delivery-history");
        var history = DeliveryHistory.Parse(Read(path, log));
        history.Changed = text => Write(path, text, log);
        var topology = links.Broker is not null ? DeliveryHistory.Broker
            : links.IsLinked ? $"member-{links.Id}" : "standalone";
        if (history.Topology != topology) history.SetTopology(topology, await HasLinesAsync(spool), time.GetUtcNow());
        return history;
    }

    private static async Task<bool> HasLinesAsync(ISpool spool)
    {
        try
        {
            return (await spool.CountStreamsAsync(0, CancellationToken.None)).Streams.Count > 0;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private static string Read(string path, IProcessLog log)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path) : "";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Warn(log, "read", failure);
            return "";
        }
    }

    private static void Write(string path, string text, IProcessLog log)
    {
        try
        {
            WholeFile.Replace(path, text, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Warn(log, "save", failure);
        }
    }

    private static void Warn(IProcessLog log, string action, Exception failure) => log.Write(
        LogSeverity.Warn, "audit",
        $"cannot {action} a record of weir audit: it may report lines as unknown, or forget its last result",
        new LogField("error", failure.Message));
}
