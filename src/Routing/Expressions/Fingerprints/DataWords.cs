using System.Numerics;
using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Learns which words of error messages are variable data, such as user names. Words are data if more than ten
/// kinds of one <see cref="ErrorIdentity.Family"/> differ only in them, or if they follow a beginning that more than 40
/// kinds share. Not thread-safe.</summary>
internal sealed class DataWords
{
    /// <summary>Up to this many kinds of errors that differ in the same words still count as different bugs.</summary>
    public const int KindsMax = 10;

    /// <summary>Up to this many kinds that share only their beginning still count as different bugs. The limit is
    /// higher than <see cref="KindsMax"/>, because "Failed to" begins many real causes.</summary>
    public const int TailKindsMax = 40;

    /// <summary>The most kinds that one masked wording adds to the count for <see cref="TailKindsMax"/>. Otherwise one
    /// error with many names would get a few other errors masked as free text.</summary>
    private const int CountedEachMax = TailKindsMax / 2 + 1;

    /// <summary>The most wordings that are kept per shape, and in total (about 5 MB). A full shape evicts an old
    /// wording, and at the total everything is cleared.</summary>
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

    /// <summary>Returns the key that keeps the wordings of different services and tenants apart.</summary>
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

    /// <summary>Wordings with different causes are never compared, so no mask hides a cause.</summary>
    private static ulong GetKey(ulong scope, in Wording wording) => scope ^ wording.Shape ^ wording.Cause;

    /// <returns>The oldest wording with the same words around its path.</returns>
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

    /// <summary>Replaces the wordings that the mask covers by the oldest of them, with the mask.</summary>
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

    /// <summary>Whether the words in the mask are data. Each of them must vary by itself. Otherwise a different message
    /// could count as the eleventh kind after ten names, and be hidden among them.</summary>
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

    /// <summary>Whether the tail is free text. Its second word must vary too. Otherwise its first word is a name, and
    /// the words after it say what happened.</summary>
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

        // A few wordings with constant words after a name are a few errors, however many names there are.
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

        /// <summary>The fingerprints of the first kinds that were merged into this wording.</summary>
        public List<ulong> Kinds { get; } = [wording.Fingerprint];

        /// <summary>The mask of the words that differ from the wording that is being added.</summary>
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
