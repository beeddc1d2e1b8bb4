using Weir.Node.Application.Settings;
using Weir.Node.Deliver.Spool;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Hosting;

/// <summary>Logs how many lines, samples and spans a stopped node has left in its spool.</summary>
internal static class BacklogWarning
{
    /// <param name="bytes">The compressed size of the backlog, summed over all endpoints.</param>
    public static void Write(NodeSettings settings, long bytes, IProcessLog log) => log.Write(
        LogSeverity.Warn, "node",
        "stopped with undelivered data: keep the storage folder, and the next start sends it",
        [.. Count(settings.SpoolPath), new("bytes", bytes), new("path", settings.StoragePath)]);

    private static List<LogField> Count(string folder)
    {
        try
        {
            using var spool = StoppedSpool.Open(folder);
            return
            [
                .. spool.CountWaitingByDestination().GroupBy(one => GetUnit(one.Key), one => one.Value)
                    .Select(unit => new LogField(unit.Key, unit.Sum())),
            ];
        }
        catch (IOException failure)
        {
            return [new("lines", "unknown"), new("error", failure.Message)];
        }
    }

    private static string GetUnit(string destination) =>
        FragmentKinds.Of(destination) == FragmentKind.LokiPush ? "lines" : FragmentKinds.ContentOf(destination);
}
