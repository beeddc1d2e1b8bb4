using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Turns the readings of host checks into alerts, for one evaluation. The state for hysteresis is stored in
/// the alerts, so it survives the restart of any node. An alert does not resolve while its node cannot measure the
/// check.</summary>
/// <param name="nodes">The live nodes that have sent a report, by id.</param>
/// <param name="isExpected">Whether an unreachable node is expected to return.</param>
internal sealed class HostAlerts(
    AlertMemory memory, AlertSettings settings, Dictionary<string, CheckedNode> nodes, Func<string, bool> isExpected,
    long now)
{
    public const string DeployAnnotation = "deploy";

    /// <summary>How long the findings of an unreachable node are kept: <c>RetiredMsMax</c> if it is retired, and
    /// <c>AwayMsMax</c> if it is expected to return.</summary>
    private const long RetiredMsMax = 10 * TimeSpan.MillisecondsPerMinute, AwayMsMax = TimeSpan.MillisecondsPerDay;

    /// <summary>The maximum time between the readings of the same thing by two nodes on one machine.</summary>
    private const long SkewMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How long a hang, health, probe or certificate alert keeps firing after its check has passed, so that it
    /// does not flap.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(50);

    private readonly AlertTracker _tracker = new(memory, settings.Receivers, now);

    public void Update()
    {
        var options = settings.HostChecks ?? new HostCheckOptions();
        var hasCentralStore = nodes.Values.Any(node => node.IsWriter && node.Report.IsStoreEndpoint);
        // Compare the tenants of hosts and of writers separately, because a host does not know which tenant a writer
        // gives its lines.
        memory.HostsHaveSeveralTenants |= HaveSeveralTenants(areWriters: false) || HaveSeveralTenants(areWriters: true);
        // Hosts come before writers, so that the host owns a finding if both run on one machine.
        var findings = nodes.Values.OrderBy(node => node.IsWriter)
            .SelectMany(node => node.Report.Readings.Take(HostCheckKind.All.Count * HostCheckLimits.ReadingsMax)
                .Select(reading => (reading.Check, Finding: new HostFinding(node, reading, options, now)
                {
                    KeepsExample = settings.Options.ExampleLines, HasCentralStore = hasCentralStore,
                })))
            .ToLookup(one => one.Check == HostCheck.Absent ? HostCheck.Down : one.Check, one => one.Finding);
        var workloads = new WorkloadAlerts(memory, settings, _tracker, nodes.Values, now)
        {
            HasCentralStore = hasCentralStore,
        };
        foreach (var kind in HostCheckKind.All)
        {
            if (FindingKind.IsOfWorkload(kind.Check)) workloads.Update(kind);
            else Update(kind, findings[kind.Check]);
        }

        _tracker.Trim();
        MentionDeploys();
    }

    /// <summary>Annotates each new error with the preceding deploy on its node. Skipped if there are several tenants,
    /// because the image could be another tenant's.</summary>
    private void MentionDeploys()
    {
        var events = memory.Snapshot.Events.Where(alert => now - alert.FiredAt < SkewMsMax
            && alert.Node.Length > 0 && !alert.Annotations.ContainsKey(DeployAnnotation)).ToList();
        if (events.Count == 0 || memory.HostsHaveSeveralTenants || memory.HasSeveralTenants) return;
        var byName = nodes.Values.ToLookup(node => node.Name);
        foreach (var alert in events)
        {
            // If two Compose projects use the same service name, match the deploy only if the error is known to come
            // from its project.
            var service = alert.Labels.GetValueOrDefault(RuleLabels.Service, "").TrimStart('/');
            var own = byName[alert.Node].SelectMany(node => node.Report.Deploys)
                .Where(deploy => deploy.Container == service || (deploy.Service == service
                    && (!deploy.HasNamesake || (alert.Scope.Length > 0 && deploy.Project == alert.Scope))));
            var before = Deploys.FindBeforeError(own, alert.ActiveAt, container: "");
            if (before is null) continue;
            alert.Annotations[DeployAnnotation] = Deploys.DescribeOnset(before, alert.ActiveAt);
            memory.NoteChange();
        }
    }

    private bool HaveSeveralTenants(bool areWriters) => nodes.Values.Where(node => node.IsWriter == areWriters)
        .SelectMany(node => node.Report.Tenants is [""] ? [memory.DefaultTenant] : node.Report.Tenants.ToList())
        .Distinct().Skip(1).Any();

    private void Update(HostCheckKind kind, IEnumerable<HostFinding> findings)
    {
        var active = _tracker.Find(kind.Rule).ToDictionary(alert => alert.Key);
        var owners = FindOwners(kind, active.Values);
        var isMeasured = new Dictionary<string, bool>();
        var conditions = new List<Condition>();
        var pruned = new PrunedFindings(memory, _tracker, nodes, kind);
        var orphans = active.Values.Where(alert => alert.Resource.Length > 0 && !nodes.ContainsKey(alert.HostId))
            .DistinctBy(alert => alert.Resource).ToDictionary(alert => alert.Resource);
        foreach (var measured in findings)
        {
            // While the node that owns a finding is unreachable, another node on its machine measures for it.
            var finding = orphans.TryGetValue(measured.Resource, out var orphan) ? measured.StandIn(orphan) : measured;
            var key = AlertTracker.GetKey(kind.Rule, "", finding.Key);
            var alert = active.GetValueOrDefault(key);
            if (alert is null && pruned.HasEnded(key, finding.Resource)) continue;
            if (alert is not null) isMeasured[key] = !finding.IsUnknown;
            if (finding.IsUnknown || (!TryClaim(owners, finding.Resource, key) && alert is null)) continue;
            if (finding.Holds(alert))
            {
                conditions.Add(finding.CreateCondition(kind, alert));
                if (alert is not null && alert.Annotations.GetValueOrDefault("summary") != finding.Summary)
                    memory.NoteChange();
            }
            else if (alert is not null && finding.Usage is { } usage) alert.Annotations["now"] = usage;
        }

        var flaps = kind.Check is HostCheck.Hang or HostCheck.Health or HostCheck.Probe or HostCheck.Certificate;
        var policy = new AlertPolicy(kind.Rule, kind.Name, "", TimeSpan.Zero, flaps ? RecoveryTime : TimeSpan.Zero, [])
        {
            IsHeld = IsHeld,
        };
        _tracker.Update(policy, conditions);
        if (kind.Check is HostCheck.Down or HostCheck.Crashes)
            MarkRemoved(active.Values.Where(alert => alert.ResolvedAt > 0 && !alert.IsSuperseded));
        pruned.Update(active);
        if (kind.Check == HostCheck.UnitFailed) SupersedeByCrashLoops(active.Values);
        foreach (var alert in active.Values.Where(alert => alert is { HeldAt: > 0, ResolvedAt: 0 })) Review(alert);
        foreach (var alert in active.Values.Where(alert => !IsHeld(alert)))
        {
            alert.Annotations.Remove("note");
            _tracker.NoteAway(alert, isAway: false);
        }

        bool IsHeld(AlertRecord alert)
        {
            if (isMeasured.TryGetValue(alert.Key, out var isKnown)) return !isKnown;
            if (!nodes.TryGetValue(alert.HostId, out var node)) return true;
            var isStoredKill = kind.Check == HostCheck.Memory && node.Report.KnowsContainerKills
                && alert.Labels.ContainsKey("service");
            return node.Report.Unsettled.Contains(isStoredKill ? HostCheck.Crashes : kind.Check) || IsDown(node, alert);
        }
    }

    /// <summary>Marks the alerts whose failed container was removed, because that is not a recovery.</summary>
    private void MarkRemoved(IEnumerable<AlertRecord> ended)
    {
        foreach (var alert in ended)
        {
            var path = $"{alert.Labels.GetValueOrDefault("project")}/{alert.Labels.GetValueOrDefault("service")}";
            alert.IsRemoved = nodes.GetValueOrDefault(alert.HostId)?.Report.RemovedServices.Contains(path) == true;
        }
    }

    /// <summary>Marks a unit's failure as superseded, not recovered, if a crash loop follows it. Only an Alertmanager
    /// is sent the end of the failure, because it would otherwise show both alerts.</summary>
    private void SupersedeByCrashLoops(IEnumerable<AlertRecord> failures)
    {
        foreach (var alert in failures.Where(alert => alert.ResolvedAt > 0))
        {
            var unit = alert.Labels.GetValueOrDefault("service");
            var readings = nodes.GetValueOrDefault(alert.HostId)?.Report.Readings ?? [];
            if (!readings.Any(reading => reading.Check == HostCheck.UnitCrashes && reading.Subject == unit)) continue;
            alert.IsSuperseded = true;
            foreach (var receiver in settings.Receivers.Where(receiver => !receiver.Type.GroupsAlerts))
                alert.Owed.Remove(receiver.Name);
        }
    }

    /// <summary>Whether the alert's service is down. A dead container no longer crashes, runs out of memory or fails
    /// checks, but it has not recovered.</summary>
    private static bool IsDown(CheckedNode node, AlertRecord alert) => node.Report.Readings.Any(reading =>
        reading.Check == HostCheck.Down && reading.Subject == alert.Labels.GetValueOrDefault("service")
        && reading.Project == alert.Labels.GetValueOrDefault("project", ""));

    /// <returns>The key of the alert that covers each measured object, by <see cref="HostFinding.Resource"/>.</returns>
    private Dictionary<string, string> FindOwners(HostCheckKind kind, IEnumerable<AlertRecord> active)
    {
        var ended = memory.Snapshot.Resolved
            .Where(alert => alert.Rule == kind.Rule && now - alert.ResolvedAt < SkewMsMax);
        return active.Concat(ended).Where(alert => !alert.IsExcess).DistinctBy(alert => alert.Resource)
            .ToDictionary(alert => alert.Resource, alert => alert.Key);
    }

    private static bool TryClaim(Dictionary<string, string> owners, string resource, string key) =>
        resource.Length == 0 || owners.TryAdd(resource, key) || owners[resource] == key;

    /// <summary>Annotates a held alert with the reason, and removes the alert if its node stays unreachable.</summary>
    private void Review(AlertRecord alert)
    {
        var isAway = !nodes.ContainsKey(alert.HostId);
        alert.Annotations["note"] = isAway
            ? "The node is not reporting, so this is its last known state."
            : "This is the last known state: the node cannot confirm a recovery yet.";
        _tracker.NoteAway(alert, isAway);
        if (isAway && now - alert.AwayAt >= (isExpected(alert.HostId) ? AwayMsMax : RetiredMsMax))
            _tracker.Remove(alert);
    }
}
