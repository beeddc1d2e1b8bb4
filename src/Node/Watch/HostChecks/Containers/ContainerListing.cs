using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>A container as the engine lists it, as the node reports it, and as the node has recorded it.</summary>
internal sealed record ListedContainer(ContainerListResponse Listed, InstancePart Part, ContainerRecord? Known)
{
    /// <summary>Whether the container must be inspected to determine its condition. A failed start has no event, and
    /// changes at most the exit code in the list.</summary>
    public bool IsUnclear => Listed.IsRunning() ? ContainerConditions.HasJustCrashed(Part)
        : Listed.State == "created" || Listed.GetExitCode() != Known?.ExitCode;
}

/// <summary>Combines a container engine's list of containers with the node's record of them, to describe each
/// container. It does no I/O.</summary>
internal sealed class ContainerListing
{
    private readonly Dictionary<ServiceKey, ServiceVersion> _newest = [];
    private readonly HashSet<ServiceKey> _overdue;

    /// <summary>The names of the containers whose failure has brought their service down. They are still expected to
    /// run even if the service has a newer container of another version, as after a manual rollback.</summary>
    private readonly HashSet<string> _causes;

    /// <summary>Why each overdue replacement container has not started, by container name.</summary>
    private readonly Dictionary<string, string> _unstarted = [];

    private readonly EngineRecord _record;
    private readonly long _now;
    private readonly bool _isPodman;

    /// <param name="all">All containers of the engine, newest first.</param>
    /// <param name="record">A copy of the engine's record, which this class modifies.</param>
    public ContainerListing(IReadOnlyList<ContainerListResponse> all, EngineRecord record, long now, bool isPodman)
    {
        _record = record;
        _now = now;
        _isPodman = isPodman;
        // Remove the recorded containers that are no longer listed, because their removal events may not have arrived
        // yet.
        var removed = new RemovedContainers(record);
        foreach (var id in record.Containers.Keys.Except(all.Select(listed => listed.ID)).ToList())
            removed.Remove(id, now, isPodman);
        var outages = OutageRules.Decide(record, now);
        var replacing = all.Where(listed => listed.State == "created").Select(listed => ContainerOwner.Find(listed).Key)
            .ToHashSet();
        _causes = [.. outages
            .Where(outage => outage.Condition == ServiceCondition.FailedToStart || !replacing.Contains(outage.Service))
            .Where(outage => outage.Condition != ServiceCondition.Unknown).Select(outage => outage.Instance)];
        _overdue = [.. outages
            .Where(outage => outage.Condition == ServiceCondition.NotBack && now >= outage.Since)
            .Select(outage => outage.Service)];
        foreach (var outage in outages.Where(outage => outage.Detail == Replacements.State))
        {
            if (ServiceJudge.GetAlertAt(outage) <= now) _unstarted[outage.Instance] = outage.Cause;
        }

        foreach (var listed in all) _newest.TryAdd(ContainerOwner.Find(listed).Key, GetVersion(listed));
        foreach (var listed in all.OrderByDescending(DockerAnswers.IsRunning).Take(HostCheckLimits.InstancesMax))
        {
            var known = record.Containers.GetValueOrDefault(listed.ID);
            Containers.Add(new ListedContainer(listed, Describe(listed, known), known));
        }
    }

    public List<ListedContainer> Containers { get; } = [];

    /// <summary>Judges the containers, after the caller has added their details.</summary>
    public List<InstancePart> Complete()
    {
        var stalled = ContainerShortfalls.List(_record).Where(outage => ServiceJudge.IsLasting(outage.Since, _now))
            .Select(outage => outage.Instance).ToHashSet();
        foreach (var (listed, part, known) in Containers)
        {
            var isMeant = known is not null && OutageRules.IsTakenAsMeant(known, _now);
            var phase = isMeant ? ContainerPhase.Ended : known?.Phase;
            part.Condition = ContainerConditions.Decide(listed, part, phase, _isPodman);
            if (part.Condition == ServiceCondition.NotBack && !_overdue.Contains(ContainerOwner.Find(listed).Key))
                part.Condition = ServiceCondition.Awaited;
            if (part.Condition == ServiceCondition.Finished && IsEndedServer(part, known))
            {
                part.Condition = ServiceCondition.Ended;
                part.Remedy = "It used to run until it was stopped. Fix the cause, and deploy it again. If it is a job "
                    + "now, the check passes when its next container also finishes with 0.";
            }

            var isPending = part.Condition is ServiceCondition.Starting or ServiceCondition.Unknown;
            if (isPending && stalled.Contains(part.Name)) part.Condition = ServiceCondition.Stalled;
            if (part.Condition == ServiceCondition.Created) NoteUnstarted(part);
            // Swarm replaces a task that has crashed, so a crash loop shows only in its stopped tasks. A task that has
            // just crashed therefore counts for its service, unless another version has replaced it.
            if (known?.Kind == OwnerKind.Swarm && ContainerConditions.HasJustCrashed(part))
                part.IsOptional = IsReplaced(listed);
        }

        return [.. Containers.Select(container => container.Part), .. DescribeRemoved()];
    }

    private static ServiceVersion GetVersion(ContainerListResponse listed) =>
        Deploys.CreateVersion(listed.Image, listed.ImageID, listed.Labels);

    private void NoteUnstarted(InstancePart part)
    {
        if (!_unstarted.TryGetValue(part.Name, out var cause)) return;
        part.Condition = ServiceCondition.NoneReady;
        part.Cause = cause;
    }

    private bool IsEndedServer(InstancePart part, ContainerRecord? known) =>
        !_isPodman && !part.IsOptional && known is not null && ServiceRoles.HasEndedByItself(_record, known);

    private IEnumerable<InstancePart> DescribeRemoved()
    {
        foreach (var removed in _record.Removed.Values)
        {
            var condition = ContainerConditions.DecideRemoved(_record, removed, _now);
            if (condition is null) continue;
            var part = new InstancePart
            {
                Name = removed.Name, Owner = removed.Service, Project = removed.Project, State = "removed",
                Image = _record.FindService(removed.GetServiceKey())?.Version?.Image ?? "", Condition = condition.Value,
                Cause = removed.StartError, ExitCode = removed.ExitCode, ExitReason = removed.ExitReason,
                Remedy = "Deploy it again. Otherwise Weir stops expecting it "
                    + (removed.IsPruned ? "an hour after the prune." : "10 minutes after its removal."),
            };
            if (removed.IsPruned) NoteUnstarted(part);
            if (removed.ExitAt > 0) part.ExitAgeMs = Math.Max(0, _now - removed.ExitAt);
            yield return part;
        }
    }

    private bool IsReplaced(ContainerListResponse listed) =>
        !Deploys.IsSame(GetVersion(listed), _newest[ContainerOwner.Find(listed).Key]);

    private InstancePart Describe(ContainerListResponse container, ContainerRecord? known)
    {
        var owner = ContainerOwner.Find(container);
        var isRunning = container.IsRunning();
        var isBeside = owner.Kind == OwnerKind.None && ContainerOwner.IsBesideService(container.Labels);
        var isHook = isBeside && known?.LacksRestartPolicy != false;
        var isOneOff = isHook || owner.Kind == OwnerKind.ComposeRun || (owner.Kind == OwnerKind.Swarm && !isRunning);
        var part = new InstancePart
        {
            Name = ContainerOwner.GetName(container), Owner = owner.Service,
            Project = isBeside && !isHook ? "" : ContainerOwner.GetProject(container), Image = container.Image ?? "",
            State = container.State ?? "", ExitCode = container.GetExitCode(),
            IsOneOff = isOneOff, IsOptional = isOneOff,
        };
        if (!isRunning)
        {
            var isFormer = IsReplaced(container) && !_causes.Contains(part.Name);
            part.IsOptional |= known?.MayBeService() == false || isFormer;
            part.Cause = known?.StartError ?? "";
            part.IsInherited = known?.PhaseSince <= _record.Since;
        }

        if (known is null || known.ExitAt == 0) return part;
        // Use the recorded exit code, because Docker forgets it when the container starts again.
        if (part.ExitCode.Length == 0) part.ExitCode = known.ExitCode;
        part.ExitAgeMs = Math.Max(0, _now - known.ExitAt);
        part.ExitReason = known.ExitReason;
        return part;
    }
}
