using System.Numerics;
using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Learns which words of error messages are variable data, such as user names. Words are data if more than ten
/// kinds of errors in one <see cref="ErrorIdentity.Family"/> differ only in them, or if they follow a prefix that more
/// than 40 kinds share. Not thread-safe.</summary>
internal sealed class DataWords
{
    /// <summary>Up to this many kinds of errors that differ in the same words still count as different bugs.</summary>
    public const int KindsMax = 10;

    /// <summary>Up to this many kinds that share only their beginning still count as different bugs. The limit is
    /// higher than <see cref="KindsMax"/>, because "Failed to" begins many real causes.</summary>
    public const int TailKindsMax = 40;

    /// <summary>The most kinds of errors that one merged message counts as, towards <see cref="TailKindsMax"/>.
    /// Otherwise one error with many user names would get other errors with the same prefix merged into it.</summary>
    private const int CountedEachMax = TailKindsMax / 2 + 1;

    /// <summary>The most <see cref="Wording"/> values that are remembered for one <see cref="Wording.Shape"/>, and in
    /// total (about 5 MB). At the first limit an old value is evicted, and at the second all are cleared.</summary>
    private const int KeptEachMax = 96, KeptMax = 20_000;

    /// <summary>Word hashes that do not count as constant words: 0, which stands for a value, and the levels with which
    /// database drivers begin every message.</summary>
    private static readonly uint[] Fillers =
    [
        0, .. new[] { "ERROR", "Error", "error", "FATAL", "Fatal", "fatal" }
            .Select(word => (uint)StableHash.Add(0, Encoding.ASCII.GetBytes(word))),
    ];

    private readonly Dictionary<ulong, List<Kept>> _byShape = [];
    private readonly Dictionary<ulong, Kept> _byPath = [];
    private int _count;

    /// <summary>Returns a hash of the tenant and service, which keeps the error messages of different services and
    /// tenants apart.</summary>
    public static ulong GetScope(string tenant, string service) => ErrorKindId.Of(service, ErrorKindId.Of(tenant, 1));

    /// <returns>The wording with its data masked, as far as that is known.</returns>
    public Wording Find(ulong scope, Wording wording)
    {
        if (_byPath.TryGetValue(scope ^ wording.PathKind, out var path) && path.Wording.IsPathData) return path.Wording;
        if (!_byShape.TryGetValue(GetKey(scope, wording), out var kept)) return wording;
        foreach (var one in kept)
            if (one.Wording.Mask != 0 && wording.Compare(one.Wording) == one.Wording.Mask) return one.Wording;
        return wording;
    }

    /// <summary>Learns from a wording, and returns it with its data masked. Allocates nothing for a wording that is
    /// already known or masked.</summary>
    /// <inheritdoc cref="Find"/>
    public Wording Add(ulong scope, Wording wording)
    {
        if (wording.Count == 0) return wording;
        if (_count >= KeptMax) Clear();
        if (wording.PathKind != 0)
        {
            var path = AddPath(scope, wording);
            if (path.IsPathData) return path;
        }

        var key = GetKey(scope, wording);
        if (!_byShape.TryGetValue(key, out var kept)) _byShape[key] = kept = [];
        Kept? own = null;
        foreach (var one in kept)
        {
            one.Difference = wording.Compare(one.Wording);
            if (own is not null || one.Difference != one.Wording.Mask) continue;
            if (one.Wording.Mask == 0 || !one.TryCount(wording.Fingerprint)) return one.Wording;
            own = one;
        }

        _count -= kept.Count;
        if (own is null)
        {
            if (kept.Count == KeptEachMax) kept.RemoveAt(Math.Max(0, kept.FindIndex(one => one.Wording.Mask == 0)));
            own = new Kept(wording) { Difference = wording.Mask };
            kept.Add(own);
            if (wording.Mask != 0) own = Merge(kept, wording.Mask);
        }

        foreach (var mask in wording.Masks)
        {
            if (mask != own.Wording.Mask && own.IsCoveredBy(mask) && IsData(kept, wording, mask))
                own = Merge(kept, mask);
        }

        _count += kept.Count;
        return own.Wording;
    }

    public void Clear()
    {
        _byShape.Clear();
        _byPath.Clear();
        _count = 0;
    }

    /// <summary>Returns the key of the group in which messages are compared. It includes the cause, such as "permission
    /// denied", so that messages with different causes are never merged.</summary>
    private static ulong GetKey(ulong scope, in Wording wording) => scope ^ wording.Shape ^ wording.Cause;

    /// <returns>The first wording that was seen with the same words before and after a file path.</returns>
    private Wording AddPath(ulong scope, in Wording wording)
    {
        if (!_byPath.TryGetValue(scope ^ wording.PathKind, out var path))
        {
            _byPath[scope ^ wording.PathKind] = path = new Kept(wording);
            _count++;
        }

        path.TryCount(wording.Fingerprint);
        if (wording.IsPathData || path.Kinds.Count > KindsMax) path.Wording = path.Wording with { IsPathData = true };
        return path.Wording;
    }

    /// <summary>Merges the wordings that differ only in the words that <paramref name="mask"/> selects. The oldest one
    /// remains, with those words marked as data.</summary>
    private static Kept Merge(List<Kept> kept, int mask)
    {
        var covered = kept.FindAll(one => one.IsCoveredBy(mask));
        var merged = covered[0];
        merged.Kinds.Capacity = Math.Max(merged.Kinds.Capacity, CountedEachMax);
        foreach (var other in covered[1..])
        {
            kept.Remove(other);
            other.Kinds.ForEach(kind => merged.TryCount(kind));
        }

        merged.Wording = merged.Wording with { Mask = mask, PathKind = 0 };
        merged.Difference = mask;
        return merged;
    }

    /// <summary>Whether the words that <paramref name="mask"/> selects are variable data. Each of them must vary by
    /// itself, so that an unrelated message is not merged with ten messages that differ only in a name.</summary>
    private static bool IsData(List<Kept> kept, in Wording wording, int mask)
    {
        if (wording.IsTail(mask)) return IsFreeText(kept, wording, mask);
        var covered = 0;
        foreach (var one in kept)
            if (one.IsCoveredBy(mask)) covered++;
        if (covered <= KindsMax) return false;
        for (var word = 0; word < Wording.WordsMax; word++)
            if ((mask & (1 << word)) != 0 && !Varies(kept, mask, word)) return false;
        return true;
    }

    /// <summary>Whether the end of the message, which the bit mask <paramref name="tail"/> selects, is free text. Its
    /// first two words must both vary. Otherwise the first is a name, and the words after it say what
    /// happened.</summary>
    private static bool IsFreeText(List<Kept> kept, in Wording wording, int tail)
    {
        var first = BitOperations.TrailingZeroCount(tail);
        var wordings = 0;
        var kinds = 0;
        var hasEnding = false;
        foreach (var one in kept)
        {
            if (!one.IsCoveredBy(tail)) continue;
            wordings++;
            kinds += (one.Wording.Mask & (1 << first)) != 0 ? one.Kinds.Count : 1;
            hasEnding |= !one.IsDataFrom(first);
        }

        // It is not free text if there are few kinds, or only a few messages in which constant words follow a variable
        // name. Those are distinct errors, however many names occur.
        if (kinds <= TailKindsMax || (hasEnding && wordings <= KindsMax)) return false;
        var constants = 0;
        for (var word = 0; word < first; word++)
            if (!Fillers.Contains(wording[word])) constants++;
        return constants >= Wording.BeginningWordsMin && Varies(kept, tail, first)
            && (first == Wording.WordsMax - 1 || Varies(kept, tail, first + 1));
    }

    private static bool Varies(List<Kept> kept, int mask, int word)
    {
        Span<uint> values = stackalloc uint[KindsMax / 2 + 1];
        var count = 0;
        foreach (var one in kept)
        {
            if (!one.IsCoveredBy(mask) || one.Difference == 0) continue; // skip the wording that is being added
            if ((one.Wording.Mask & (1 << word)) != 0) return true;
            if (!values[..count].Contains(one.Wording[word])) values[count++] = one.Wording[word];
            if (count == values.Length) return true;
        }

        return false;
    }

    private sealed class Kept(Wording wording)
    {
        public Wording Wording { get; set; } = wording;

        /// <summary>The fingerprints of the kinds of errors that were merged into this entry, up to
        /// <see cref="CountedEachMax"/>.</summary>
        public List<ulong> Kinds { get; } = [wording.Fingerprint];

        /// <summary>A bit for each word in which this entry differs from the message that is being added.</summary>
        public int Difference { get; set; }

        public bool IsCoveredBy(int mask) => (Difference & ~mask) == 0;

        public bool IsDataFrom(int word) => (Wording.Mask | Wording.GetTail(Wording.Count)) == Wording.GetTail(word);

        public bool TryCount(ulong kind)
        {
            if (Kinds.Count >= CountedEachMax || Kinds.Contains(kind)) return false;
            Kinds.Add(kind);
            return true;
        }
    }
}
