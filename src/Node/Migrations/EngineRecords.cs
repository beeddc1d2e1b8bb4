using Weir.Protocol.Cluster;

namespace Weir.Node.Migrations;

/// <summary>Fills in the fields that earlier releases did not write to the record of a container engine. It runs when
/// the file is loaded.</summary>
/// <seealso href="docs/formats/records.md"/>
internal static class EngineRecords
{
    public static void Upgrade(EngineRecord record)
    {
        // A successful exit was recorded only for the container. Copy it to the service.
        foreach (var finished in record.Containers.Values.Where(container => container.ExitReason == "finished"))
        {
            var service = record.Services.GetValueOrDefault($"{finished.Project}/{finished.Service}");
            if (service?.LastExitAt == finished.ExitAt) service.FinishedAt = finished.ExitAt;
        }
    }
}
