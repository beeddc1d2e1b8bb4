using Google.Protobuf;
using Weir.Node.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Alerting.State;

/// <summary>The alerts, silences and counts that survive a restart. On a writer that does not evaluate, it is a
/// replica. Callers hold <see cref="Gate"/>.</summary>
internal sealed class AlertState
{
    /// <summary>With the hosts' own delay, a kill then loses at most 10 s of counts.</summary>
    public static readonly TimeSpan SaveEvery = TimeSpan.FromSeconds(4);

    private bool _isUrgent;
    private long _savedAt;

    public AlertState(AlertSnapshot stored) => Replace(stored);

    public Lock Gate { get; } = new();

    /// <summary>Wakes the loop that evaluates and saves.</summary>
    public Signal Wake { get; } = new();

    /// <summary>Without its counts.</summary>
    public AlertSnapshot Snapshot { get; private set; } = new();

    public CountTable Counts { get; private set; } = new();

    public bool HasChanges { get; private set; }

    /// <summary>Whether the nodes have sent lines of more than one tenant.</summary>
    public bool HasSeveralTenants => Snapshot.Nodes.Values.SelectMany(node => node.Tenants)
        .Concat(Snapshot.Counters.Values.SelectMany(counter => counter.Tenants)).Distinct().Skip(1).Any();

    /// <param name="isUrgent">Saves at once, as for an alert or a silence. Counts can wait.</param>
    public void NoteChange(bool isUrgent)
    {
        (HasChanges, _isUrgent) = (true, _isUrgent || isUrgent);
        if (isUrgent) Wake.Set();
    }

    /// <returns>The snapshot if it is time to save it; otherwise null.</returns>
    public byte[]? TakeChanges(long now, bool isEvaluator)
    {
        if (!_isUrgent && !(HasChanges && Math.Abs(now - _savedAt) >= SaveEvery.TotalMilliseconds)) return null;
        (HasChanges, _isUrgent, _savedAt) = (false, false, now);
        if (isEvaluator) Snapshot.SavedAt = Math.Max(now, Snapshot.SavedAt + 1);
        foreach (var (id, _) in Snapshot.Silences.Where(one => one.Value.KeptUntil < now).ToList())
            Snapshot.Silences.Remove(id);
        return Serialize();
    }

    public byte[] Serialize()
    {
        Snapshot.Counts.Add(Counts.All);
        var bytes = Snapshot.ToByteArray();
        Snapshot.Counts.Clear();
        return bytes;
    }

    /// <summary>Adopts another snapshot, and keeps the own silences.</summary>
    public void Replace(AlertSnapshot other)
    {
        var own = Snapshot;
        (Snapshot, Counts) = (other, CountTable.Restore(other.Counts));
        other.Counts.Clear();
        MergeSilences(own);
    }

    /// <returns>Whether a silence was added or ended.</returns>
    public bool MergeSilences(AlertSnapshot other)
    {
        var news = other.Silences.Where(one =>
            !Snapshot.Silences.TryGetValue(one.Key, out var known) || one.Value.EndsAt < known.EndsAt).ToList();
        foreach (var (id, silence) in news) Snapshot.Silences[id] = silence;
        return news.Count > 0;
    }

    /// <returns>False at the limit of silences.</returns>
    public bool TryAddSilence(string id, SilenceRecord silence)
    {
        if (Snapshot.Silences.Count >= AlertLimits.SilencesMax)
        {
            var (oldest, ended) = Snapshot.Silences.MinBy(one => one.Value.EndsAt);
            if (ended.EndsAt > silence.StartsAt) return false;
            Snapshot.Silences.Remove(oldest);
        }

        Snapshot.Silences[id] = silence;
        NoteChange(isUrgent: true);
        return true;
    }

    public bool IsSilenced(AlertRecord alert, long now) => Snapshot.Silences.Values.Any(silence => silence.EndsAt > now
        && silence.Matchers.All(matcher => alert.Labels.GetValueOrDefault(matcher.Key, "") == matcher.Value));
}
