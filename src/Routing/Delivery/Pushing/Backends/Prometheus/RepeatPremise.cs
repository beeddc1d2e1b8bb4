using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Decides for one push whether "out of order" can mean "already stored". The response only shows that the
/// endpoint has a newer sample. That vouches for older samples only if this lane sent the newer one, and sent it after
/// them.</summary>
internal sealed class RepeatPremise(List<Fragment> fragments, SendOrder order, EntryDecoder decode)
{
    private readonly List<Presumed> _presumed = [];
    // The samples that the running search presumes stored; moved to _presumed when it ends.
    private readonly List<Presumed> _ofSearch = [];
    private readonly HashSet<string> _disproved = new(StringComparer.Ordinal);

    /// <summary>Whether newer samples may have been sent first, in which case they prove nothing about these.</summary>
    public bool IsOvertaken => order == SendOrder.Overtaken;

    /// <summary>By series, the newest timestamp in all requests of the push.</summary>
    private Dictionary<string, long> Newest => field ??= ReadNewest();

    /// <summary>Whether an earlier writer may have sent a newer sample of the series.</summary>
    public bool IsFollowed(PushEntry sample) => order == SendOrder.Followed || !IsNewest(sample);

    /// <summary>Counts samples as stored, unless the endpoint also rejects the newest one of their series.</summary>
    public void Presume(PushEntries entries, int[] places, in Settlement answer) =>
        _ofSearch.Add(new Presumed(entries, places, answer.AsUnconfirmed().ToRejection()));

    public void EndSearch(PushEntries entries)
    {
        _presumed.AddRange(_ofSearch);
        _ofSearch.Clear();
        if (_presumed.Count == 0) return;
        var rejected = entries.All.Except(entries.NotRefused(entries.All)).Select(place => entries[place]);
        _disproved.UnionWith(rejected.Where(IsNewest).Select(sample => sample.Stream));
    }

    /// <summary>Rejects the samples that were presumed stored, in the series in which another sender turned out to be
    /// ahead.</summary>
    public List<RejectedEntries> RejectDisproved()
    {
        var letters = new List<RejectedEntries>();
        foreach (var (entries, places, why) in _presumed)
        {
            var (disproved, _) = entries.Separate(
                entries.NotRefused(places), sample => _disproved.Contains(sample.Stream));
            entries.Refuse(disproved, why);
            foreach (var account in disproved.GroupBy(place => entries[place].Fragment.Account))
                letters.Add(new RejectedEntries(entries.Cut([.. account]), why));
        }

        return letters;
    }

    private bool IsNewest(PushEntry sample) =>
        sample.Timestamp >= Newest.GetValueOrDefault(sample.Stream, long.MinValue);

    private Dictionary<string, long> ReadNewest()
    {
        var newest = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var entries in fragments.Select(fragment => decode([fragment])).OfType<PushEntries>())
        {
            foreach (var sample in entries.All.Select(place => entries[place]))
            {
                var known = newest.GetValueOrDefault(sample.Stream, long.MinValue);
                newest[sample.Stream] = Math.Max(known, sample.Timestamp);
            }
        }

        return newest;
    }

    private sealed record Presumed(PushEntries Entries, int[] Places, Rejection Why);
}
