using System.IO.Hashing;
using System.Text;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Gives each alert that has fired an id, and remembers the ids of alerts that have left the history. When the
/// states of two writers are merged, this shows whether a writer never had an alert, or has already resolved
/// it.</summary>
internal static class Incidents
{
    /// <returns>The alerts that have fired, the resolved ones first.</returns>
    public static IEnumerable<AlertRecord> ListFired(AlertSnapshot snapshot) =>
        snapshot.Resolved.Concat(snapshot.Active.Values.Where(alert => alert.FiredAt > 0));

    /// <summary>Gives a unique incident id to each fired alert and event that lacks one. The id is a hash of the key,
    /// severity and firing time, so all writers derive the same id. Once stored, it no longer changes with the
    /// clock.</summary>
    public static void AssignIds(AlertSnapshot snapshot)
    {
        var taken = new HashSet<ulong>();
        foreach (var alert in ListFired(snapshot).Concat(snapshot.Events))
        {
            // Replace a duplicate id too. In a stored snapshot, an alert's successor can have the same id.
            if (alert.Incident == 0 || taken.Contains(alert.Incident))
            {
                var identity = $"{alert.Key}\n{AlertTracker.GetSeverity(alert)}\n{alert.FiredAt}";
                alert.Incident = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(identity));
            }

            while (!taken.Add(alert.Incident)) alert.Incident++;
        }
    }

    /// <summary>Removes the alerts that are not in <paramref name="kept"/> from a list of the snapshot, and remembers
    /// their ids.</summary>
    public static void Retain(AlertSnapshot snapshot, IList<AlertRecord> list, List<AlertRecord> kept, long now)
    {
        if (kept.Count == list.Count) return;
        AssignIds(snapshot);
        foreach (var alert in list.Except<AlertRecord>(kept, ReferenceEqualityComparer.Instance))
            Close(snapshot, alert, alert.IsEvent ? alert.FiredAt : alert.ResolvedAt);
        list.Clear();
        foreach (var alert in kept) list.Add(alert);
        Expire(snapshot, now);
    }

    public static void Close(AlertSnapshot snapshot, AlertRecord alert, long endedAt) =>
        Close(snapshot, alert.Incident, new ClosedIncident { EndedAt = endedAt, ToldAt = GetLastTold(alert) });

    public static void Close(AlertSnapshot snapshot, ulong id, ClosedIncident incident)
    {
        if (snapshot.Closed.TryGetValue(id, out var known)) known.ToldAt = Math.Max(known.ToldAt, incident.ToldAt);
        else snapshot.Closed[id] = incident;
    }

    /// <returns>Whether the incident is recorded as closed, and no receiver was notified afterwards that it still
    /// fires.</returns>
    public static bool IsClosed(AlertSnapshot snapshot, AlertRecord alert) =>
        snapshot.Closed.TryGetValue(alert.Incident, out var closed) && GetLastTold(alert) <= closed.ToldAt;

    public static void Expire(AlertSnapshot snapshot, long now)
    {
        var excess = snapshot.Closed.Count - AlertLimits.ClosedMax;
        var expired = snapshot.Closed.OrderBy(closed => closed.Value.EndedAt)
            .TakeWhile((closed, i) => i < excess || now - closed.Value.EndedAt > AlertLimits.ClosedMemoryMs).ToList();
        foreach (var (id, incident) in expired)
        {
            snapshot.Closed.Remove(id);
            snapshot.ForgottenUntil = Math.Max(snapshot.ForgottenUntil, Math.Min(incident.EndedAt, now));
        }
    }

    private static long GetLastTold(AlertRecord alert) => alert.ToldAt.Values.DefaultIfEmpty().Max();
}
