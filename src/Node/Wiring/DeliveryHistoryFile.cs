using Weir.Node.Cluster;
using Weir.Node.Platform.Linux;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Wiring;

/// <summary>Keeps the <see cref="DeliveryHistory"/> in the spool's folder, beside the counts that it explains.
/// </summary>
/// <remarks>A disk failure never stops the node. Without the file, audits report earlier hours as unknown.</remarks>
internal static class DeliveryHistoryFile
{
    private const string FileName = "delivery-history";

    public static async Task<DeliveryHistory> OpenAsync(
        string folder, ISpool spool, ClusterLinks links, IProcessLog log, TimeProvider time)
    {
        var path = Path.Combine(folder, FileName);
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
        LogSeverity.Warn, "audit", $"cannot {action} the delivery history: weir audit may report lines as unknown",
        new LogField("error", failure.Message));
}
