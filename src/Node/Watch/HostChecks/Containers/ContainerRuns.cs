using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Tracks when each run of a container began and ended, to separate its lines from those of other runs, which
/// have the same labels. Times are on the engine's clock, like the timestamps of the lines.</summary>
internal static class ContainerRuns
{
    /// <summary>How late a line's timestamp may be after the exit, because the journal stamps a line on arrival. Docker
    /// waits at least this long before a restart.</summary>
    private const long LateLineMsMax = 100;

    /// <summary>Records the start of a container's run. It can log before the engine reports its start, so the run
    /// counts from its previous exit. For its first run, that is the exit of the container that it replaces.</summary>
    public static void NoteStart(EngineRecord record, ContainerRecord container)
    {
        var previous = container.RunEndedAt;
        if (previous == 0) previous = record.FindService(container.GetServiceKey())?.RunEndedAt ?? 0;
        if (previous > 0) container.RunStartedAt = previous;
        container.RunEndedAt = 0;
    }

    public static void NoteExit(EngineRecord record, ContainerRecord container, Message exit)
    {
        container.RunEndedAt = exit.GetTimeMs() ?? 0;
        record.FindService(container.GetServiceKey())?.RunEndedAt = container.RunEndedAt;
    }

    /// <returns>The outage, with the times between which its finding quotes a line.</returns>
    public static Outage WithRun(this Outage outage, long startedAt, long endedAt) =>
        outage with { RunStartedAt = startedAt, RunEndedAt = endedAt > 0 ? endedAt + LateLineMsMax : 0 };
}
