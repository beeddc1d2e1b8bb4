using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Maintains the services of an <see cref="EngineRecord"/>: which of them are expected to run, and their
/// deploys. It uses no I/O and no clock. Not thread-safe.</summary>
internal sealed class ServiceHistory(EngineRecord record)
{
    /// <summary>How long a service stays expected after the removal of its last container.</summary>
    public const long ReplacementWithinMs = 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The limit on remembered services without a container. They are kept because their next start may be a
    /// deploy.</summary>
    private const int RemovedMax = 256;

    /// <summary>The limit on replaced containers that one deploy records.</summary>
    private const int ReplacedMax = 16;

    public void NoteRunning(ContainerRecord container, long at)
    {
        if (container.Kind == OwnerKind.ComposeRun) return;
        var service = Find(container) ?? new ServiceRecord { Since = at };
        service.RemovedAt = 0;
        service.IsRetired = false;
        service.WantedUntil = 0;
        record.Services[container.GetServiceKey().Path] = service;
    }

    public void NoteFirstStart(ContainerRecord container, ServiceVersion version, long at)
    {
        var service = Find(container);
        if (service is null || version.ImageId.Length == 0) return;
        var before = service.Version;
        service.Version = version;
        if (before is null || Deploys.IsSame(before, version) || at <= service.Since) return;
        if (service.Deploys.Count >= Deploys.CountMax) service.Deploys.RemoveAt(0);
        // Record the service's other running containers as replaced. Swarm tasks are left out, because they have no
        // recorded name.
        var others = record.Containers.Values.Where(other => other.GetServiceKey() == container.GetServiceKey())
            .Where(other => other.IsUp() && other.HasRun && other.Name != container.Name);
        service.Deploys.Add(new Deploy
        {
            Project = container.Project, Service = container.Service, Container = container.Name, At = at,
            From = before, To = version, HasNamesake = record.HasNamesake(container.Project, container.Service),
            PreviousExitAt = Math.Min(service.LastExitAt, at),
            Replaced = { others.Take(ReplacedMax).Select(other => new ReplacedContainer { Name = other.Name }) },
        });
    }

    public void NoteExit(ContainerRecord container, long at)
    {
        var service = Find(container);
        if (service is null) return;
        service.LastExitAt = at;
        // Update the last deploy if this exit preceded it. After Weir starts, it can see a deploy in the container list
        // before the old container's exit is replayed.
        var deploy = service.Deploys.LastOrDefault();
        if (at < deploy?.At) service.Deploys[^1] = new Deploy(deploy) { PreviousExitAt = at };
    }

    public void NoteCrash(ContainerRecord container, long at)
    {
        var service = Find(container);
        if (service is null) return;
        var previous = service.LastCrashAt;
        var deploysBetween = service.Deploys.Count(deploy => deploy.At > previous && deploy.At <= at);
        if (deploysBetween > 0)
        {
            var didFormerVersionCrash = deploysBetween == 1 && at - previous < TimeSpan.MillisecondsPerDay;
            service.CrashesBeganAt = didFormerVersionCrash ? 0 : at;
        }
        else if (at - previous >= HostCheckLimits.CrashWindow.TotalMilliseconds)
        {
            service.CrashesBeganAt = 0;
        }

        service.LastCrashAt = at;
    }

    /// <summary>Adds the record's knowledge of the service to a reading: whether its name is ambiguous, and the deploy
    /// before its crashes.</summary>
    public void AddTo(HostReading reading)
    {
        reading.HasNamesake = record.HasNamesake(reading.Project, reading.Subject);
        var service = record.FindService(new ServiceKey(reading.Project, reading.Subject));
        var isCrash = reading.Check != HostCheck.Health && reading.FirstAt > 0;
        if (service is null || !isCrash || reading.FirstAt > service.LastCrashAt) return;
        reading.Deploy = Deploys.FindBefore(service.Deploys, service.CrashesBeganAt);
        if (reading.Deploy is not null) reading.CrashesBeganAt = service.CrashesBeganAt;
    }

    /// <returns>The services, as <c>PROJECT/NAME</c>, whose failed container was removed. Their findings end as
    /// removed, and not as resolved.</returns>
    public IEnumerable<string> ListRemoved(long now) => record.Services
        .Where(known => known.Value.RemovedAt > 0 && CrashLoop.IsInWindow(known.Value.LastCrashAt, now))
        .Select(known => known.Key).Union(record.Removed.Values.Select(removed => removed.GetServiceKey().Path));

    /// <summary>Records which services still have a container, and forgets old services and deploys.</summary>
    public void Update(long now)
    {
        var present = record.Containers.Values.Select(container => container.GetServiceKey().Path).ToHashSet();
        foreach (var (key, service) in record.Services)
        {
            service.IsRetired |= service.RemovedAt > 0 && now - service.RemovedAt >= ReplacementWithinMs;
            // Forget that a service is a server once it is no longer expected to run. It may be a job that was
            // misclassified because its first run was interrupted.
            if (service.IsRetired && service.Role == ServiceRole.Server) service.Role = ServiceRole.Unknown;
            NoteEndOfReplaced(service, now);
            if (present.Contains(key)) service.RemovedAt = 0;
            else if (service.RemovedAt == 0) service.RemovedAt = now;
            while (service.Deploys.Count > 0 && now - service.Deploys[0].At >= Deploys.KeptMs)
                service.Deploys.RemoveAt(0);
        }

        // Forget the services without a project first. They are mostly one-off runs, which must not displace the
        // others.
        var forgotten = record.Services.Where(known => known.Value.RemovedAt > 0)
            .OrderBy(known => known.Key.StartsWith('/')).ThenByDescending(known => known.Value.RemovedAt)
            .Where((known, rank) => rank >= RemovedMax || now - known.Value.RemovedAt >= Deploys.KeptMs).ToList();
        foreach (var (key, _) in forgotten) record.Services.Remove(key);
    }

    private void NoteEndOfReplaced(ServiceRecord service, long now)
    {
        var deploy = service.Deploys.LastOrDefault();
        if (deploy is null || !deploy.Replaced.Any(HasJustEnded)) return;
        var changed = deploy.Clone(); // other threads may be reading it
        foreach (var former in changed.Replaced.Where(HasJustEnded)) former.EndedAt = now;
        service.Deploys[^1] = changed;

        bool HasJustEnded(ReplacedContainer former) => former.EndedAt == 0
            && !record.Containers.Values.Any(container => container.Name == former.Name && container.IsUp());
    }

    private ServiceRecord? Find(ContainerRecord container) => record.FindService(container.GetServiceKey());
}
