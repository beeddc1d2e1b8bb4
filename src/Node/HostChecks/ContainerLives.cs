using Weir.Node.Docker;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.HostChecks;

internal enum LifeState : byte
{
    Running,

    /// <summary>It has finished or was stopped, or nobody expects it to run.</summary>
    Ended,

    Crashed,

    /// <summary>It had exited with an error before the node watched it, which may have been a requested stop.</summary>
    Unexplained,
}

internal sealed record ContainerExit(string Code, ExitVerdict Verdict, DateTimeOffset At);

internal sealed record ContainerLife(ContainerOwner Owner, LifeState State, ContainerExit? LastExit)
{
    /// <summary>After a crash, the time from which no restart is expected.</summary>
    public DateTimeOffset DownAt { get; init; }
}

/// <summary>Which containers of one engine run and how they last ended, and so which services are down. It decides
/// without I/O or a clock. One caller at a time.</summary>
internal sealed class ContainerLives
{
    private const int ContainersMax = 4096;

    /// <summary>The newest ones. They must leave room for the real findings in a report.</summary>
    private const int UnexplainedMax = HostCheckLimits.ReadingsMax / 2;

    private Dictionary<string, ContainerLife> _lives = [];

    public ContainerLife? Find(string id) => _lives.GetValueOrDefault(id);

    /// <param name="containers">With those that have stopped, the newest first.</param>
    public void TakeList(IEnumerable<ContainerListResponse> containers)
    {
        var before = _lives;
        _lives = [];
        foreach (var container in containers.OrderByDescending(DockerAnswers.IsRunning).Take(ContainersMax))
        {
            var owner = ContainerOwner.Find(container);
            var life = before.GetValueOrDefault(container.ID) ?? new ContainerLife(owner, LifeState.Running, null);
            _lives[container.ID] = life with { State = ReadState(container, life) };
        }
    }

    /// <returns>Whether the readings may have changed.</returns>
    public bool Take(ClassifiedEvent classified, DateTimeOffset at)
    {
        var id = classified.Message.GetContainerId();
        var owner = ContainerOwner.Find(classified.Message);
        var before = Find(id);
        var hadFailed = HasFailed(owner);
        switch (classified.Message.Action)
        {
            case "start":
                Put(id, new ContainerLife(owner, LifeState.Running, before?.LastExit));
                break;
            case "die":
                Put(id, CreateEnded(classified, owner, before?.LastExit, at));
                break;
            // A container that is stopped while it waits for its restart has no further exit.
            case "stop" when before is not null && IsFailed(before):
                Put(id, before with { State = LifeState.Ended });
                break;
            case "destroy" or "remove":
                _lives.Remove(id);
                break;
            default:
                return false;
        }

        return hadFailed || HasFailed(owner);
    }

    /// <returns>When a service can next go down without any event; null if none can.</returns>
    public DateTimeOffset? FindNextChange(DateTimeOffset now) => _lives.Values
        .Where(life => life.State == LifeState.Crashed && life.DownAt > now).Min(life => (DateTimeOffset?)life.DownAt);

    /// <summary>An unknown reading raises no alert and ends none, so a finding outlasts a restart of Weir.</summary>
    public IEnumerable<HostReading> Read(DateTimeOffset now)
    {
        var unexplained = 0;
        foreach (var service in _lives.Values.GroupBy(life => life.Owner.Key))
        {
            if (service.Any(life => life.State == LifeState.Running)) continue;
            // If the last replica was stopped on purpose, an earlier crash of another is not why none runs.
            var last = service.OrderByDescending(life => life.LastExit?.At).ThenByDescending(IsFailed).First();
            if (!IsFailed(last)) continue;
            var exit = last.State == LifeState.Crashed ? last.LastExit : null;
            if (exit is null && ++unexplained > UnexplainedMax) continue;
            var at = exit?.At.ToUnixTimeMilliseconds() ?? 0;
            yield return new HostReading
            {
                Check = HostCheck.Down, Subject = last.Owner.Service, Project = last.Owner.Project,
                Container = last.Owner.Container, Detail = exit?.Code ?? "", FirstAt = at, LastAt = at,
                Value = service.Count(life => life.State == LifeState.Crashed),
                IsUnknown = exit is null || now < last.DownAt,
            };
        }
    }

    private static bool IsFailed(ContainerLife life) => life.State is LifeState.Crashed or LifeState.Unexplained;

    private static LifeState ReadState(ContainerListResponse container, ContainerLife known)
    {
        if (container.IsRunning()) return LifeState.Running;
        if (known.State != LifeState.Running) return known.State;
        var mayBeService = known.Owner.Kind is OwnerKind.None or OwnerKind.Compose;
        return mayBeService && container.GetExitCode() is not ("" or "0") ? LifeState.Unexplained : LifeState.Ended;
    }

    private static ContainerLife CreateEnded(
        ClassifiedEvent exit, ContainerOwner owner, ContainerExit? previous, DateTimeOffset at)
    {
        var isService = owner.Kind == OwnerKind.Compose || (owner.Kind == OwnerKind.None && exit.HasRestartPolicy);
        var state = isService && exit.IsCertainCrash ? LifeState.Crashed : LifeState.Ended;
        // Docker delays the restarts of a crash loop by up to a minute, which must not make the finding flap.
        var isLoop = exit.HasRestartPolicy && at - previous?.At < HostCheckLimits.CrashWindow;
        return new ContainerLife(owner, state, new ContainerExit(exit.Message.GetExitCode(), exit.Verdict, at))
        {
            DownAt = at + (isLoop ? HostCheckLimits.RestartDelayMax : HostCheckLimits.DownAfter),
        };
    }

    private bool HasFailed(ContainerOwner owner) =>
        _lives.Values.Any(life => IsFailed(life) && life.Owner.Service == owner.Service);

    private void Put(string id, ContainerLife life)
    {
        if (_lives.Count >= ContainersMax && !_lives.ContainsKey(id))
            _lives.Remove(_lives.MinBy(known => known.Value.State is LifeState.Running or LifeState.Crashed).Key);
        _lives[id] = life;
    }
}
