using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Finds containers that should work but do not, in the cases that <see cref="OutageRules"/> does not cover.
/// It uses no I/O and no clock.</summary>
internal static class ContainerShortfalls
{
    public const string AwaitingHealth = "running (health: starting)";

    /// <summary>Whether the rules understand this container state. Docker's <c>dead</c> is left out, because it says
    /// nothing about an exit. The last four states are Podman's.</summary>
    public static bool IsKnownState(string? state) => state is "created" or "running" or "paused" or "restarting"
        or "removing" or "exited" or "configured" or "initialized" or "stopping" or "stopped";

    /// <summary>Whether the container runs, and its health check has neither passed nor failed yet.</summary>
    public static bool IsAwaitingHealth(ContainerListResponse listed) =>
        listed.State == "running" && GetHealth(listed) is not ("" or "healthy" or "unhealthy");

    /// <summary>Updates the <see cref="ContainerRecord.PendingState"/> of a container from the engine's list. Call this
    /// after its phase was updated.</summary>
    public static void NoteListed(ContainerRecord container, ContainerListResponse listed, EngineLook look)
    {
        // Ignore Podman's health checks, because it never runs them without systemd's timers.
        if (!look.IsPodman && listed.State == "running") container.HasHealthCheck = GetHealth(listed).Length > 0;
        var isUnknown = !IsKnownState(listed.State) && container.Phase == ContainerPhase.Unexplained;
        var state = isUnknown || listed.State == "restarting" ? listed.State ?? "" : "";
        if (container.HasHealthCheck && IsAwaitingHealth(listed)) state = $"running ({GetHealth(listed)})";
        NoteState(container, CauseText.Shorten(state), look.At);
        NoteFirstCheck(container, look.Details.GetValueOrDefault(listed.ID), look.At);
    }

    /// <summary>Records when the first health check is overdue. Call this after <see cref="NoteState"/>.</summary>
    /// <param name="details">Null if the container was not inspected.</param>
    public static void NoteFirstCheck(ContainerRecord container, ContainerDetails? details, long at)
    {
        if (container.PendingState == AwaitingHealth && details?.State?.Health?.Status == "starting")
            container.FirstCheckOverdueAt = FirstHealthCheck.FindOverdueAt(details, at);
    }

    /// <param name="state">See <see cref="ContainerRecord.PendingState"/>.</param>
    public static void NoteState(ContainerRecord container, string state, long at)
    {
        container.PendingState = state;
        if (state != AwaitingHealth) container.FirstCheckOverdueAt = 0;
        if (state.Length == 0) container.PendingSince = 0;
        else if (container.PendingSince == 0 || container.PendingSince > at) container.PendingSince = at;
    }

    /// <returns>The containers that should work but do not, including those that have not been failing long enough to
    /// be a finding.</returns>
    public static IEnumerable<Outage> List(EngineRecord record)
    {
        var wanted = record.Containers.Values.Where(container => container.MayBeService() && record.Expects(container));
        foreach (var service in wanted.GroupBy(ContainerRecords.GetServiceKey))
        {
            var running = service.Where(container => container.Phase == ContainerPhase.Running).ToList();
            var condition = running.Count > 0 ? ServiceCondition.Stalled : ServiceCondition.NoneReady;
            // Skip a container that had already ended when the node began watching. It appears in the list of services,
            // but does not cause a finding.
            foreach (var container in service.Where(known => known.IsUp() || known.PhaseSince > record.Since))
            {
                var outage = new Outage(
                    PlatformKind.Containers, service.Key, container.Name, condition, container.PhaseSince);
                if (container.PendingSince > 0)
                    yield return outage with { Since = GetFailingSince(container), Cause = container.PendingState };
                else if (IsLostReplica(container, running))
                    yield return DescribeExit(outage, container);
            }
        }
    }

    /// <summary>Returns since when a pending container counts as failing. The time is postponed so that its finding is
    /// not due before its first health check is overdue.</summary>
    private static long GetFailingSince(ContainerRecord pending) => Math.Max(
        pending.PendingSince, pending.FirstCheckOverdueAt - (long)HostCheckLimits.ShortfallAfter.TotalMilliseconds);

    /// <returns>The text in the last parentheses of a status such as <c>Up 2 hours (healthy)</c>, or "".</returns>
    private static string GetHealth(ContainerListResponse running) =>
        running.Status?.Split('(', ')') is [.., var health, ""] ? health : "";

    /// <summary>Whether a failed container is a replica of a running one. A failed container of another version was
    /// replaced, and does not count.</summary>
    private static bool IsLostReplica(ContainerRecord container, List<ContainerRecord> running) =>
        container.Phase is ContainerPhase.Crashed or ContainerPhase.FailedToStart or ContainerPhase.Lost
        && running.Exists(other => container.HasVersion(other.Version));

    private static Outage DescribeExit(Outage outage, ContainerRecord container)
    {
        if (container.StartError.Length > 0) return outage with { Cause = container.StartError };
        return outage.WithRun(container.RunStartedAt, container.RunEndedAt)
            with { Cause = $"exited ({container.ExitCode})", LastAt = container.ExitAt };
    }
}
