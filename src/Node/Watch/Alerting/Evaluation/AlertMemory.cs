using Google.Protobuf;
using Weir.Node.Deliver.Store;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>How soon a change has to be saved.</summary>
internal enum SaveUrgency : byte { None, Soon, Now }

/// <summary>The alerts, silences and counts that survive a restart. <c>AlertState</c> owns it, and shares it with its
/// <see cref="AlertEvaluator"/>.</summary>
internal sealed class AlertMemory
{
    /// <param name="snapshot">The memory takes ownership of the snapshot, and modifies it.</param>
    public AlertMemory(AlertSnapshot snapshot)
    {
        Snapshot = snapshot;
        Counts = CountTable.Restore(snapshot.Counts);
        snapshot.Counts.Clear();
        StoredFindings.Unpack(snapshot);
        Incidents.AssignIds(snapshot);
    }

    /// <summary>The stored state without the counts, which are in <see cref="Counts"/>.</summary>
    public AlertSnapshot Snapshot { get; }

    public CountTable Counts { get; }

    /// <summary>The known kinds of errors. They outlive the snapshot, which a writer replaces with each copy from the
    /// evaluator.</summary>
    public KindMemory Kinds { get; init; } = new();

    public SaveUrgency Changes { get; set; }

    /// <summary>When an evaluator last saved the snapshot.</summary>
    public long SavedAt => Snapshot.SavedAt - Snapshot.SavedAheadMs;

    /// <inheritdoc cref="LogDestinations.DefaultTenant"/>
    /// <summary>The tenant of lines that name none, as of the last evaluation. It is not saved.</summary>
    public string DefaultTenant { get; set; } = "";

    /// <summary>Whether some lines explicitly name the tenant <c>fake</c>, which makes it a real tenant. It is not
    /// saved.</summary>
    public bool HasTenantNamedFake { get; set; }

    /// <summary>Whether the nodes have sent lines of more than one tenant. Lines that were counted under <c>fake</c>,
    /// before the destination had a default tenant, count as lines of <see cref="DefaultTenant"/>, unless
    /// <see cref="HasTenantNamedFake"/> is set.</summary>
    public bool HasSeveralTenants => Snapshot.Nodes.Values.SelectMany(node => node.Tenants)
        .Concat(Snapshot.Counters.Values.SelectMany(counter => counter.Tenants))
        .Select(tenant => tenant == StoreRoutes.DefaultTenant && !HasTenantNamedFake ? DefaultTenant : tenant)
        .Distinct().Skip(1).Any();

    /// <summary>Like <see cref="HasSeveralTenants"/>, but derived from the reports of the host checks, which need no
    /// rule. It is not saved.</summary>
    public bool HostsHaveSeveralTenants { get; set; }

    public static bool Mutes(SilenceRecord silence, AlertRecord alert, long now) => silence.EndsAt > now
        && silence.Matchers.All(matcher => GetMatched(matcher.Key, alert.Labels, alert.Annotations) == matcher.Value
            || ErrorEvents.IsShownWith(alert, matcher.Key, matcher.Value));

    /// <returns>The alert's value that a silence's matcher of this name is compared with.</returns>
    public static string GetMatched(
        string name, IReadOnlyDictionary<string, string> labels, IReadOnlyDictionary<string, string> annotations)
    {
        var fallback = name == HostFinding.FailedAtAnnotation ? annotations.GetValueOrDefault(name, "") : "";
        return labels.GetValueOrDefault(name, fallback);
    }

    public bool IsSilenced(AlertRecord alert, long now) =>
        Snapshot.Silences.Values.Any(silence => Mutes(silence, alert, now));

    public void NoteChange(SaveUrgency urgency = SaveUrgency.Soon)
    {
        if (urgency > Changes) Changes = urgency;
    }

    public byte[] Serialize()
    {
        Incidents.AssignIds(Snapshot);
        PreviousRelease.AddFlags(Snapshot);
        Snapshot.Counts.Add(Counts.All);
        StoredFindings.Pack(Snapshot);
        var bytes = Snapshot.ToByteArray();
        StoredFindings.Unpack(Snapshot);
        Snapshot.Counts.Clear();
        return bytes;
    }

    /// <summary>Shifts the stored times after a clock step, so that everything keeps its age. A silence keeps its
    /// wall-clock end time.</summary>
    public void Shift(long stepMs)
    {
        if (Snapshot.SavedAt > 0) Snapshot.SavedAheadMs -= stepMs;
        Snapshot.DroppedAt = Move(Snapshot.DroppedAt);
        // The times of known error kinds are corrected only for a step backward. A step forward counts as time that has
        // passed, as after a suspend.
        if (stepMs < 0) Snapshot.Kinds?.ClockOffsetMs -= stepMs;
        Counts.Shift(stepMs, id => Snapshot.Counters.GetValueOrDefault(id)?.BucketMs ?? 0);
        foreach (var alert in Snapshot.Active.Values.Concat(Snapshot.Resolved)) Shift(alert, stepMs);
        foreach (var incident in Snapshot.Closed.Values) incident.EndedAt = Move(incident.EndedAt);
        Snapshot.ForgottenUntil = Move(Snapshot.ForgottenUntil);
        foreach (var counter in Snapshot.Counters.Values)
        {
            counter.CreatedAt = Move(counter.CreatedAt);
            counter.ReadyAt = Move(counter.ReadyAt);
            counter.OverflowedAt = Move(counter.OverflowedAt);
            foreach (var stream in counter.Streams.Values)
                (stream.SeenAt, stream.FormerSeenAt) = (Move(stream.SeenAt), Move(stream.FormerSeenAt));
        }

        foreach (var series in Counts.All) series.RotatedAt = Move(series.RotatedAt);
        foreach (var node in Snapshot.Nodes.Values) node.StatusSince = Move(node.StatusSince);
        foreach (var rule in Snapshot.Rules.Values) rule.MissingSince = Move(rule.MissingSince);
        foreach (var (key, sentAt) in Snapshot.SentAt.ToList()) Snapshot.SentAt[key] = Move(sentAt);
        foreach (var sent in Snapshot.Firings.Values)
            (sent.Last, sent.Previous) = (Move(sent.Last), Move(sent.Previous));

        long Move(long time) => Shift(time, stepMs);
    }

    public static void Shift(AlertRecord alert, long stepMs)
    {
        alert.ActiveAt = Shift(alert.ActiveAt, stepMs);
        alert.FiredAt = Shift(alert.FiredAt, stepMs);
        alert.ResolvedAt = Shift(alert.ResolvedAt, stepMs);
        alert.ClearedAt = Shift(alert.ClearedAt, stepMs);
        alert.HeldAt = Shift(alert.HeldAt, stepMs);
        alert.AwayAt = Shift(alert.AwayAt, stepMs);
        alert.RecurredAt = Shift(alert.RecurredAt, stepMs);
        alert.AnnouncedAt = Shift(alert.AnnouncedAt, stepMs);
        alert.CountedElsewhereAt = Shift(alert.CountedElsewhereAt, stepMs);
    }

    private static long Shift(long time, long stepMs) => time == 0 ? 0 : Math.Max(time + stepMs, 1);
}
