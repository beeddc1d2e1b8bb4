using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>Converts between the parts of a push and the <see cref="FragmentProgress"/> that a queue keeps.</summary>
internal static class PushProgress
{
    public static Dictionary<Fragment, FragmentProgress> Capture(
        List<Fragment> fragments, PushPlan plan, PushResult result, Func<PushPart, bool> isInDoubt)
    {
        var ranges = fragments.ToDictionary(fragment => fragment, _ => new List<EntryRange>());
        foreach (var part in plan.Parts)
        {
            var state = isInDoubt(part) ? EntryState.InDoubt : EntryState.Unsent;
            foreach (var fragment in part.Request.Fragments) Add(fragment, state);
        }

        foreach (var rejected in result.Rejected) Add(rejected.Entries, EntryState.Rejected, rejected.Why);
        foreach (var expired in result.Expired) Add(expired, EntryState.InDoubt);
        foreach (var origin in result.Unverified)
            ranges[origin.Fragment].Add(new EntryRange(origin.First, origin.Entries, EntryState.Unverified));
        return fragments.ToDictionary(fragment => fragment, fragment => new FragmentProgress(ranges[fragment]));

        void Add(Fragment fragment, EntryState state, Rejection? why = null)
        {
            foreach (var origin in ComposedFragment.ListOrigins(fragment))
            {
                // Cover all entries of an undecoded fragment, which can have more than it declares.
                var count = fragment is ComposedFragment ? origin.Entries : int.MaxValue;
                ranges[origin.Fragment].Add(new EntryRange(origin.First, count, state, why));
            }
        }
    }

    /// <summary>Plans the waiting entries of fragments that have progress, and restores the others' results.</summary>
    public static void Restore(
        List<Fragment> fragments, Func<Fragment, FragmentProgress?> getProgress, EntryDecoder decode, PushPlan plan,
        PushResult result)
    {
        var inDoubt = new List<Fragment>();
        var unsent = new List<Fragment>();
        var newestInDoubt = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var fragment in Enumerable.Reverse(fragments))
        {
            var progress = getProgress(fragment)!;
            if (progress.Ranges.Count == 0) continue;
            var entries = decode([fragment]);
            if (entries is null || entries.Count == 0)
            {
                inDoubt.Insert(0, fragment);
                continue;
            }

            var states = ReadStates(entries, progress, newestInDoubt);
            result.Rejected.AddRange(entries.ListRefused());
            result.Unverified.AddRange(entries.ListOrigins(Select(EntryState.Unverified)));
            Prepend(inDoubt, Select(EntryState.InDoubt));
            Prepend(unsent, Select(EntryState.Unsent));

            int[] Select(EntryState state) => Array.FindAll(entries.All, place => states[place] == state);

            void Prepend(List<Fragment> group, int[] places)
            {
                if (places.Length > 0) group.Insert(0, places.Length == entries.Count ? fragment : entries.Cut(places));
            }
        }

        plan.Add(inDoubt, Doubt.Open);
        plan.Add(unsent, Doubt.None);
    }

    /// <summary>Reads the saved state of each entry. Entries in doubt are resent before unsent ones. So an unsent entry
    /// also counts as in doubt if a later entry of its stream is in doubt and is not older, which keeps the stream in
    /// order.</summary>
    /// <param name="newestInDoubt">By stream, the newest timestamp among the later entries in doubt.</param>
    private static EntryState[] ReadStates(
        PushEntries entries, FragmentProgress progress, Dictionary<string, long> newestInDoubt)
    {
        var states = new EntryState[entries.Count];
        for (var place = entries.Count - 1; place >= 0; place--)
        {
            var entry = entries[place];
            var range = progress.Find(place);
            var isOvertaken = newestInDoubt.TryGetValue(entry.Stream, out var newest) && entry.Timestamp <= newest;
            if (range.State == EntryState.InDoubt && !isOvertaken) newestInDoubt[entry.Stream] = entry.Timestamp;
            // The record does not say whether rejected entries were in doubt.
            if (range.State == EntryState.Rejected)
                entries.Refuse([place], range.Why! with { IsInDoubt = range.Why.KeepsDoubt });
            states[place] = range.IsWaiting && isOvertaken ? EntryState.InDoubt : range.State;
        }

        return states;
    }
}
