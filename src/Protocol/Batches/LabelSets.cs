using System.Collections.Concurrent;
using Weir.Protocol.Checksums;

namespace Weir.Protocol.Batches;

/// <summary>Interns the label sets of a process, so that the same labels give the same object.</summary>
/// <remarks>
/// Safe from any thread. The table keeps no set alive, so the labels of a finished pod or series take no memory.
/// Past <see cref="SetsMax"/> it is emptied; sets in use stay valid and compare by content.
/// </remarks>
public sealed class LabelSets
{
    /// <summary>The maximum number of interned sets. For comparison, Loki allows a tenant 5,000 streams by
    /// default.</summary>
    public const int SetsMax = 32_768;

    private const int PrunedFrom = 1024;
    private const int SharedTexts = 2048;
    private const int SharedLengthMax = 64;

    private readonly ConcurrentDictionary<ulong, WeakReference<LabelSet>> _sets = new(); // keyed by LabelSet.Hash
    private readonly string?[] _texts = new string?[SharedTexts];
    private readonly Lock _adding = new();
    private int _count;
    private int _pruneAt = PrunedFrom;

    public LabelSets() => Empty = InternSorted([]);

    public LabelSet Empty { get; private set; }

    /// <param name="labels">The labels, in any order. If a name occurs twice, the last value wins. Labels with an empty
    /// value are left out, as in Prometheus.</param>
    public LabelSet Of(ReadOnlySpan<Label> labels) => InternSorted(Normalize(labels));

    public LabelSet Of(IEnumerable<KeyValuePair<string, string>> labels) =>
        Of(labels.Select(pair => new Label(pair.Key, pair.Value)).ToArray());

    /// <summary>Returns the set with one label added or replaced, or removed if the value is empty. This copies the
    /// labels, so callers should cache the result.</summary>
    public LabelSet With(LabelSet set, string name, string value) => With(set, name, value, interns: true);

    /// <param name="interns">If false, a set that is not interned yet is created without interning it.</param>
    internal LabelSet With(LabelSet set, string name, string value, bool interns)
    {
        var labels = set.Labels;
        var at = 0;
        while (at < labels.Length && string.CompareOrdinal(labels[at].Name, name) < 0) at++;
        var present = at < labels.Length && labels[at].Name == name;
        if (value.Length == 0) return present ? Derive(set, [.. labels[..at], .. labels[(at + 1)..]]) : set;
        if (present && labels[at].Value == value) return set;
        Label[] sorted = [.. labels[..at], new Label(name, value), .. labels[(present ? at + 1 : at)..]];
        if (interns && set.IsListed) return InternSorted(sorted);
        var hash = HashOf(sorted);
        return (set.IsListed ? Find(sorted, hash) : null) ?? new LabelSet(sorted, hash, isListed: false);
    }

    public LabelSet Without(LabelSet set, string name) => With(set, name, "");

    /// <summary>Returns the interned set of those labels whose names are kept.</summary>
    internal LabelSet Keep(LabelSet set, Func<string, bool> isKept)
    {
        var kept = new Label[set.Count];
        var count = 0;
        foreach (var label in set.Labels)
            if (isKept(label.Name)) kept[count++] = label;
        return count == set.Count ? set : InternSorted(kept[..count]);
    }

    /// <summary>Returns the interned set with the same labels.</summary>
    internal LabelSet Intern(LabelSet set) => set.IsListed ? set : InternSorted(set.Labels.ToArray());

    /// <summary>Creates a label set without interning it, for a caller that keeps the set in its own table. Interning
    /// would cost 50% more memory per set, and displace the sets of log streams.</summary>
    internal LabelSet CreateUnlisted(ReadOnlySpan<Label> labels)
    {
        var sorted = Normalize(labels);
        return Create(sorted, HashOf(sorted), isListed: false);
    }

    /// <summary>Returns the set that takes the place of another after relabelling. That is the same object if the
    /// labels have not changed.</summary>
    /// <param name="labels">All labels of the result. No value may be empty.</param>
    internal LabelSet Replace(LabelSet set, Dictionary<string, string> labels)
    {
        var sorted = new Label[labels.Count];
        var count = 0;
        foreach (var (name, value) in labels) sorted[count++] = new Label(name, value);
        SortByName(sorted);
        return set.Labels.SequenceEqual(sorted) ? set : Derive(set, sorted);
    }

    private static Label[] Normalize(ReadOnlySpan<Label> labels)
    {
        var sorted = labels.ToArray();
        SortByName(sorted);
        var count = 0;
        for (var i = 0; i < sorted.Length; i++)
        {
            var isReplaced = i + 1 < sorted.Length && sorted[i + 1].Name == sorted[i].Name;
            if (!isReplaced && sorted[i].Value.Length > 0) sorted[count++] = sorted[i];
        }

        Array.Resize(ref sorted, count);
        return sorted;
    }

    /// <summary>A stable sort, so that the last of several values for a name wins.</summary>
    private static void SortByName(Label[] labels)
    {
        const int InsertedMax = 32; // the limit for insertion sort, which allocates nothing but takes quadratic time
        if (labels.Length > InsertedMax)
        {
            labels.OrderBy(label => label.Name, StringComparer.Ordinal).ToArray().CopyTo(labels, 0);
            return;
        }

        for (var i = 1; i < labels.Length; i++)
        {
            for (var at = i; at > 0 && string.CompareOrdinal(labels[at - 1].Name, labels[at].Name) > 0; at--)
                (labels[at - 1], labels[at]) = (labels[at], labels[at - 1]);
        }
    }

    /// <summary>Interns a changed set only if the original was interned. See <see cref="CreateUnlisted"/>.</summary>
    private LabelSet Derive(LabelSet original, Label[] sorted) =>
        original.IsListed ? InternSorted(sorted) : Create(sorted, HashOf(sorted), isListed: false);

    private LabelSet InternSorted(Label[] sorted)
    {
        var hash = HashOf(sorted);
        if (Find(sorted, hash) is { } known) return known;
        lock (_adding) return Find(sorted, hash) ?? Add(sorted, hash);
    }

    private LabelSet? Find(Label[] sorted, ulong hash) =>
        _sets.TryGetValue(hash, out var weak) && weak.TryGetTarget(out var known) && known.Labels.SequenceEqual(sorted)
            ? known : null;

    private LabelSet Create(Label[] sorted, ulong hash, bool isListed)
    {
        foreach (ref var label in sorted.AsSpan()) label = new Label(Share(label.Name), Share(label.Value));
        return new LabelSet(sorted, hash, isListed);
    }

    private LabelSet Add(Label[] sorted, ulong hash)
    {
        var added = Create(sorted, hash, isListed: true);
        if (_sets.TryGetValue(hash, out var weak))
        {
            weak.SetTarget(added);
            return added;
        }

        if (_count >= _pruneAt) Prune();
        _sets[hash] = new WeakReference<LabelSet>(added);
        _count++;
        return added;
    }

    private void Prune()
    {
        if (_count >= SetsMax) _sets.Clear();
        foreach (var (hash, weak) in _sets)
            if (!weak.TryGetTarget(out _)) _sets.TryRemove(hash, out _);
        _count = _sets.Count;
        _pruneAt = Math.Clamp(_count + _count / 4, PrunedFrom, SetsMax);
    }

    /// <summary>Deduplicates a short string. Targets of one kind expose the same label names and values, which then
    /// need only one copy.</summary>
    private string Share(string text)
    {
        if (text.Length > SharedLengthMax) return text;
        ref var slot = ref _texts[text.GetHashCode(StringComparison.Ordinal) & (SharedTexts - 1)];
        var shared = Volatile.Read(ref slot); // read once, because another thread may replace the string
        return shared == text ? shared : slot = text;
    }

    /// <summary>Computes FNV-1a over UTF-16 units, with a separator that no label contains, and then mixes the bits.
    /// The result must never change between versions.</summary>
    private static ulong HashOf(Label[] labels)
    {
        var hash = Fnv1a.Start;
        foreach (var (name, value) in labels)
        {
            hash = Add(hash, name);
            hash = Add(hash, value);
        }

        hash ^= hash >> 33;
        hash *= 0xff51afd7ed558ccdUL;
        hash ^= hash >> 33;
        return hash;

        static ulong Add(ulong hash, string text) => Fnv1a.Add(Fnv1a.Add(hash, text), 0xffff_ffff);
    }
}
