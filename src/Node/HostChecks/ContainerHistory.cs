using Weir.Node.Docker;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.HostChecks;

/// <summary>The recent crashes and kills of one engine's containers, and which of them are unhealthy. It decides
/// without I/O or a clock. One caller at a time.</summary>
internal sealed class ContainerHistory
{
    /// <summary>Of each collection. A crash loop adds some 15 incidents in ten minutes.</summary>
    private const int EntriesMax = 4096;

    private readonly List<Incident> _incidents = [];
    private readonly Dictionary<string, ContainerOwner> _unhealthy = [];

    /// <summary>The latest kill for lack of memory.</summary>
    public DateTimeOffset KilledAt { get; private set; }

    /// <summary>Docker reports only changes of health, so the present state comes from a list.</summary>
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
                Add(new Incident(HostCheck.Memory, id, owner, at));
                return true;
            case ["die"]:
                return TakeExit(id, owner, classified, at);
            case ["health_status", var health]:
                return TakeHealth(id, owner, health);
            case ["health_status"]:
                return TakeHealth(id, owner, message.FindAttribute(EventReader.HealthAttribute));
            default:
                return false;
        }
    }

    /// <summary>Forgets what is too old to count.</summary>
    /// <returns>A reading for each check and service.</returns>
    public List<HostReading> Read(DateTimeOffset now)
    {
        _incidents.RemoveAll(one => now - one.At
            >= (one.Check == HostCheck.Memory ? HostCheckLimits.KillWindow : HostCheckLimits.CrashWindow));
        var unhealthy = _unhealthy.Select(one => new Incident(HostCheck.Health, one.Key, one.Value, now));
        return
        [
            .. from incident in _incidents.Concat(unhealthy)
               group incident by (incident.Check, incident.Owner.Project, incident.Owner.Service) into same
               let latest = same.Last()
               select new HostReading
               {
                   Check = latest.Check, Subject = latest.Owner.Service, Project = latest.Owner.Project,
                   Container = latest.Owner.Container, Detail = latest.ExitCode, Value = same.Count(),
                   FirstAt = same.First().At.ToUnixTimeMilliseconds(), LastAt = latest.At.ToUnixTimeMilliseconds(),
               },
        ];
    }

    private bool TakeExit(string id, ContainerOwner owner, ClassifiedEvent exit, DateTimeOffset at)
    {
        var wasUnhealthy = _unhealthy.Remove(id);
        var isCrash = exit.Verdict is ExitVerdict.Crashed or ExitVerdict.OutOfMemory;
        // Podman has no event "oom".
        if (exit.Message.FindAttribute("oomKilled") == "true") Add(new Incident(HostCheck.Memory, id, owner, at));
        if (isCrash) Add(new Incident(HostCheck.Crashes, id, owner, at, exit.Message.GetExitCode()));
        return isCrash || wasUnhealthy;
    }

    private bool TakeHealth(string id, ContainerOwner owner, string? health) => health == "unhealthy"
        ? _unhealthy.Count < EntriesMax && _unhealthy.TryAdd(id, owner) : _unhealthy.Remove(id);

    private void Add(Incident incident)
    {
        if (_incidents.Count >= EntriesMax) _incidents.RemoveAt(0);
        _incidents.Add(incident);
        if (incident.Check == HostCheck.Memory) KilledAt = incident.At;
    }

    private sealed record Incident(
        HostCheck Check, string Id, ContainerOwner Owner, DateTimeOffset At, string ExitCode = "");
}
