using System.Numerics;
using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Learns which words of errors are data, such as user names: those in which more than ten kinds of a family
/// differ, or all words after the beginning that they share. Not thread-safe.</summary>
internal sealed class DataWords
{
    /// <summary>So many kinds that differ in the same words still count as different bugs.</summary>
    public const int KindsMax = 10;

    /// <summary>Wordings that are kept of one shape, and in all: about 5 MB. The oldest make room.</summary>
    private const int KeptEachMax = 32, KeptMax = 20_000;

    /// <summary>The place of a value, and the levels with which database drivers begin every message.</summary>
    private static readonly uint[] Fillers =
    [
        0, .. new[] { "ERROR", "Error", "error", "FATAL", "Fatal", "fatal" }
            .Select(word => (uint)StableHash.Add(0, Encoding.ASCII.GetBytes(word))),
    ];

    private readonly Dictionary<ulong, List<Kept>> _byShape = [];
    private int _count;

    /// <summary>Keeps the wordings of services and tenants apart.</summary>
    public static ulong GetScope(string tenant, string service) => ErrorKindId.Of(service, ErrorKindId.Of(tenant, 1));

    /// <returns>The wording with its data masked, as far as that is known.</returns>
    public Wording Find(ulong scope, Wording wording)
    {
        if (!_byShape.TryGetValue(scope ^ wording.Shape, out var kept)) return wording;
        foreach (var one in kept)
            if (one.Wording.Mask != 0 && wording.Compare(one.Wording) == one.Wording.Mask) return one.Wording;
        return wording;
    }

    /// <summary>Allocates nothing for a wording that it knows or masks.</summary>
    /// <inheritdoc cref="Find"/>
    public Wording Add(ulong scope, Wording wording)
    {
        if (wording.Count == 0) return wording;
        if (_count >= KeptMax) Clear();
        if (!_byShape.TryGetValue(scope ^ wording.Shape, out var kept)) _byShape[scope ^ wording.Shape] = kept = [];
        foreach (var one in kept)
        {
            one.Difference = wording.Compare(one.Wording);
            if (one.Difference == one.Wording.Mask) return one.Wording;
        }

        _count -= kept.Count;
        wording = Merge(kept, wording, wording.Mask);
        foreach (var mask in wording.Masks)
        {
            if (kept.Count < KindsMax) break;
            if ((wording.Mask & ~mask) != 0 || !IsData(kept, wording, mask)) continue;
            wording = Merge(kept, wording, mask);
        }

        if (kept.Count == KeptEachMax) kept.RemoveAt(Math.Max(0, kept.FindIndex(one => one.Wording.Mask == 0)));
        kept.Add(new Kept(wording));
        _count += kept.Count;
        return wording;
    }

    public void Clear()
    {
        _byShape.Clear();
        _count = 0;
    }

    /// <summary>Removes the wordings that the mask covers.</summary>
    /// <returns>The oldest of them, with the mask.</returns>
    private static Wording Merge(List<Kept> kept, Wording wording, int mask)
    {
        for (var i = kept.Count - 1; i >= 0; i--)
        {
            if (!kept[i].IsCoveredBy(mask)) continue;
            wording = kept[i].Wording;
            kept.RemoveAt(i);
        }

        wording.Mask = mask;
        return wording;
    }

    /// <summary>Each of the words must vary by itself. Otherwise another wording would be the eleventh kind after ten
    /// names, and be hidden among them.</summary>
    private static bool IsData(List<Kept> kept, in Wording wording, int mask)
    {
        var covered = 0;
        foreach (var one in kept)
            if (one.IsCoveredBy(mask)) covered++;
        if (covered < KindsMax) return false;
        if (wording.IsTail(mask)) return IsFreeText(kept, wording, mask);
        for (var word = 0; word < Wording.WordsMax; word++)
            if ((mask & (1 << word)) != 0 && !Varies(kept, mask, word)) return false;
        return true;
    }

    /// <summary>Its second word must vary too. Otherwise it is a name, and the words after it say what happened.
    /// </summary>
    private static bool IsFreeText(List<Kept> kept, in Wording wording, int tail)
    {
        var first = BitOperations.TrailingZeroCount(tail);
        var constants = 0;
        for (var word = 0; word < first; word++)
            if (!Fillers.Contains(wording[word])) constants++;
        return constants >= Wording.BeginningWordsMin && Varies(kept, tail, first)
            && (first == Wording.WordsMax - 1 || Varies(kept, tail, first + 1));
    }

    private static bool Varies(List<Kept> kept, int mask, int word)
    {
        var values = new HashSet<ulong>();
        foreach (var one in kept)
        {
            if (!one.IsCoveredBy(mask)) continue;
            if ((one.Wording.Mask & (1 << word)) != 0) return true;
            values.Add(one.Wording[word]);
        }

        return values.Count > KindsMax / 2;
    }

    private sealed class Kept(Wording wording)
    {
        public Wording Wording => wording;

        /// <summary>From the wording that is being added.</summary>
        public int Difference { get; set; }

        public bool IsCoveredBy(int mask) => (Difference & ~mask) == 0;
    }
}
