using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Keeps the crashes, restarts and failed one-off runs in an <see cref="EngineRecord"/>. It has no I/O and no
/// clock. One caller at a time.</summary>
/// <remarks>Events are shown between log lines, so they use the engine's timestamps, as the lines do. Weir may classify
/// an exit only after the next run has begun to log.</remarks>
internal sealed class ServiceEvents(EngineRecord record)
{
    /// <summary>The limit on events of one service, so that a crash loop does not displace the events of other
    /// services.</summary>
    private const int PerServiceMax = 100;

    /// <summary>The limit on all events, which take about 60 KB of the record.</summary>
    private const int EventsMax = 1000;

    public void NoteRestart(ContainerRecord container, Message start, long at) => Add(new ServiceEvent
    {
        Kind = ServiceEventKind.Restart, Project = container.Project, Service = container.Service,
        Instance = container.Name, At = start.GetTimeMs() ?? at,
    });

    public void NoteExit(ContainerRecord container, ClassifiedEvent exit, long at)
    {
        if (exit.Verdict == ExitVerdict.Intended) return;
        var isRun = !container.MayBeService() && container.Kind != OwnerKind.Swarm;
        var key = isRun ? ContainerOwner.GetServiceOfRun(exit.Message) : container.GetServiceKey();
        if (isRun) SupersedeLastRun(key);
        if (exit.Verdict == ExitVerdict.Finished) return;
        var kind = exit.Verdict == ExitVerdict.OutOfMemory ? ServiceEventKind.OutOfMemory : ServiceEventKind.Crash;
        Add(new ServiceEvent
        {
            Kind = isRun ? ServiceEventKind.FailedRun : kind, Project = key.Scope, Service = key.Name,
            Instance = container.Name, At = exit.Message.GetTimeMs() ?? at, ExitCode = container.ExitCode,
            IsLastRun = isRun,
        });
    }

    private static ServiceKey GetKey(ServiceEvent known) => new(known.Project, known.Service);

    private void SupersedeLastRun(ServiceKey key)
    {
        for (var i = 0; i < record.Events.Count; i++)
        {
            // The event is replaced instead of modified, because other threads may be reading it.
            var known = record.Events[i];
            if (known.IsLastRun && GetKey(known) == key) record.Events[i] = new(known) { IsLastRun = false };
        }
    }

    private void Add(ServiceEvent added)
    {
        var all = record.Events;
        while (all.Count > 0 && added.At - all[0].At >= Deploys.KeptMs) all.RemoveAt(0);
        var own = all.Where(known => GetKey(known) == GetKey(added) && !known.IsLastRun).ToList();
        if (own.Count >= PerServiceMax) all.Remove(own[0]);
        if (all.Count >= EventsMax) all.RemoveAt(0);
        all.Add(added);
    }
}
