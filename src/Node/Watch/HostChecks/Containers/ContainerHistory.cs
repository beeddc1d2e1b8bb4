using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Tracks the recent crashes and out-of-memory kills of one engine's containers, and which of them are
/// unhealthy. It uses no I/O and no clock. Not thread-safe.</summary>
internal sealed class ContainerHistory(EngineRecord record)
{
    /// <summary>The limit for each collection. A crash loop adds about 15 incidents in ten minutes.</summary>
    private const int EntriesMax = 4096;

    private readonly Dictionary<string, ContainerOwner> _unhealthy = [];

    /// <summary>Sets the unhealthy containers from a container list, because Docker's events report only changes of
    /// health.</summary>
    public void TakeList(IEnumerable<ContainerListResponse> containers)
    {
        _unhealthy.Clear();
        var unhealthy = containers.Where(container => container.IsUnhealthy() && container.GetExitCode().Length == 0);
        foreach (var container in unhealthy.Take(EntriesMax)) _unhealthy[container.ID] = ContainerOwner.Find(container);
    }

    /// <returns>Whether the readings have changed.</returns>
    public bool Take(ClassifiedEvent classified, DateTimeOffset at)
    {
        var message = classified.Message;
        var id = message.GetContainerId();
        var owner = ContainerOwner.Find(message);
        switch (message.Action?.Split(':', 2, StringSplitOptions.TrimEntries))
        {
            case ["start"]:
                return _unhealthy.Remove(id);
            case ["oom"]:
                Add(CreateIncident(HostCheck.Memory, id, owner, at));
                return true;
            case ["die"]:
                return TakeExit(id, owner, classified, at);
            case ["health_status", var health]:
                return TakeHealth(id, owner, health);
            // Ignore "starting". Podman 4.3 sends the result of the previous health check, so that value does not show
            // a recovery.
            case ["health_status"] when message.FindAttribute(EventReader.HealthAttribute) != "starting":
                return TakeHealth(id, owner, message.FindAttribute(EventReader.HealthAttribute));
            default:
                return false;
        }
    }

    /// <summary>Removes expired incidents, and summarizes the rest.</summary>
    /// <returns>A reading for each check and service.</returns>
    public List<HostReading> Read(DateTimeOffset now)
    {
        var nowMs = now.ToUnixTimeMilliseconds();
        var ended = CrashLoopEnds.ListLoops(record).Where(loop => CrashLoopEnds.FindEnd(record, loop) <= nowMs)
            .SelectMany(loop => loop).ToHashSet();
        var recent = record.Incidents.Where(incident => IsRecent(incident, now) && !ended.Contains(incident)).ToList();
        record.Incidents.Clear();
        record.Incidents.Add(recent);
        // Report an explicit crash count of 0 for each service whose crash loop has ended. A missing reading would not
        // resolve the finding while the crash check is unsettled, for example just after the node has started.
        var recovered = CrashLoopEnds.ListEnded(record, nowMs)
            .Select(key => new HostReading { Check = HostCheck.Crashes, Project = key.Scope, Subject = key.Name });
        var unhealthy = _unhealthy.Select(known => CreateIncident(HostCheck.Health, known.Key, known.Value, now));
        return
        [
            .. from incident in recent.Concat(unhealthy)
               group incident by (incident.Check, incident.Project, incident.Service) into same
               select CreateReading([.. same], nowMs),
            .. recovered,
        ];
    }

    /// <returns>The times at which a crash loop ends unless something happens.</returns>
    public IEnumerable<long> ListLoopEnds() =>
        CrashLoopEnds.ListLoops(record).Select(loop => CrashLoopEnds.FindEnd(record, loop)).OfType<long>();

    /// <param name="incidents">The incidents of one check and service.</param>
    private static HostReading CreateReading(List<IncidentRecord> incidents, long now)
    {
        var latest = incidents[^1];
        // Report an out-of-memory kill directly, not as an outage, because the kernel may have killed only a child
        // process.
        if (latest.Check == HostCheck.Memory)
        {
            return new HostReading
            {
                Check = latest.Check, Subject = latest.Service, Project = latest.Project, Container = latest.Container,
                Value = incidents.Count, FirstAt = incidents[0].At, LastAt = latest.At,
                RunStartedAt = latest.RunStartedAt,
            };
        }

        var service = new ServiceKey(latest.Project, latest.Service);
        var condition = latest.Check == HostCheck.Crashes ? ServiceCondition.Crashing : ServiceCondition.Unhealthy;
        var outage = new Outage(PlatformKind.Containers, service, latest.Container, condition, now)
        {
            Detail = latest.ExitCode, Count = incidents.Count, FirstAt = incidents[0].At, LastAt = latest.At,
        };
        var run = outage.WithRun(GetQuotedStart(incidents), latest.RunEndedAt);
        return ServiceJudge.CreateReading(run, now, isConnected: true);
    }

    /// <summary>Returns the start of the period from which an error may be quoted. In a crash loop, the latest run's
    /// error has often not arrived yet, as with a multiline stage. So the previous run is included, if it crashed with
    /// the same version.</summary>
    private static long GetQuotedStart(List<IncidentRecord> incidents)
    {
        var latest = incidents[^1];
        var previous = incidents.Find(
            crash => crash.RunEndedAt == latest.RunStartedAt && CrashLoopEnds.IsRepeat(crash, latest));
        return (previous ?? latest).RunStartedAt;
    }

    /// <summary>Whether an incident is within its window, in either direction: it lies in the future if the clock was
    /// set back.</summary>
    private static bool IsRecent(IncidentRecord incident, DateTimeOffset now)
    {
        if (incident.Check != HostCheck.Memory) return CrashLoop.IsInWindow(incident.At, now.ToUnixTimeMilliseconds());
        return Math.Abs(now.ToUnixTimeMilliseconds() - incident.At) < HostCheckLimits.KillWindow.TotalMilliseconds;
    }

    private IncidentRecord CreateIncident(HostCheck check, string id, ContainerOwner owner, DateTimeOffset at)
    {
        var container = record.Containers.GetValueOrDefault(id);
        return new IncidentRecord
        {
            Check = check, Project = owner.Project, Service = owner.Service, Container = owner.Container,
            At = at.ToUnixTimeMilliseconds(), Version = container?.Version, RunStartedAt = container?.RunStartedAt ?? 0,
        };
    }

    private bool TakeExit(string id, ContainerOwner owner, ClassifiedEvent exit, DateTimeOffset at)
    {
        var wasUnhealthy = _unhealthy.Remove(id);
        var isCrash = exit.Verdict is ExitVerdict.Crashed or ExitVerdict.OutOfMemory;
        // Podman has no "oom" event, and marks the exit with an attribute instead.
        if (exit.Message.FindAttribute("oomKilled") == "true") Add(CreateIncident(HostCheck.Memory, id, owner, at));
        if (!isCrash) return wasUnhealthy;
        var crash = CreateIncident(HostCheck.Crashes, id, owner, at);
        crash.ExitCode = exit.Message.GetExitCode();
        crash.RunEndedAt = exit.Message.GetTimeMs() ?? 0;
        Add(crash);
        return true;
    }

    private bool TakeHealth(string id, ContainerOwner owner, string? health) => health == "unhealthy"
        ? _unhealthy.Count < EntriesMax && _unhealthy.TryAdd(id, owner) : _unhealthy.Remove(id);

    private void Add(IncidentRecord incident)
    {
        if (record.Incidents.Count >= EntriesMax) record.Incidents.RemoveAt(0);
        record.Incidents.Add(incident);
    }
}
