using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>The words that tell the kinds of a family apart, each as a hash. Words that have proved to be data are
/// masked, and the wording then stands for all kinds that differ only in them.</summary>
/// <remarks>A mask from some word to the last possible one is a tail, which covers a text of any length.</remarks>
internal struct Wording
{
    /// <summary>Further words count as a part of the last one.</summary>
    public const int WordsMax = 12;

    /// <summary>Constant words before a tail.</summary>
    public const int BeginningWordsMin = 2;

    private const int MaskedMax = 3;
    private const int ShapeDigits = 16;
    private const int WordDigits = 8;

    /// <summary>By the number of words.</summary>
    private static readonly int[][] AllMasks = [.. Enumerable.Range(0, WordsMax + 1).Select(ListMasks)];

    private Words _words;

    /// <summary>A hash of the family and the source line. Only wordings of one shape are compared.</summary>
    public ulong Shape { readonly get; set; }

    public int Count { readonly get; private set; }

    /// <summary>Bit n is set if word n is data.</summary>
    public int Mask { readonly get; set; }

    /// <summary>While words are added: a path with spaces is one value, unlike in the kinds of 0.6.0.</summary>
    public bool JoinsFileNames { get; init; }

    /// <summary>The fingerprint of its kind, or of all the kinds that it stands for.</summary>
    public readonly ulong Fingerprint => Hash(Mask);

    /// <summary>The masks that it can get, those with the fewest words first, and tails last.</summary>
    public readonly int[] Masks => AllMasks[Count];

    public readonly uint this[int index] => _words[index];

    public static int GetTail(int firstWord) => (1 << WordsMax) - (1 << firstWord);

    public static bool TryParse(string? text, out Wording wording)
    {
        wording = default;
        if (text is not { Length: >= ShapeDigits and <= ShapeDigits + WordsMax * WordDigits }
            || text.Length % WordDigits != 0 || !TryParseHash(text.AsSpan(0, ShapeDigits), out var shape)) return false;
        wording.Shape = shape;
        for (var at = ShapeDigits; at < text.Length; at += WordDigits)
        {
            if (!TryParseHash(text.AsSpan(at, WordDigits), out var word)) wording.Mask |= 1 << wording.Count;
            wording.Add(word);
        }

        return true;
    }

    public static bool TryParseHash(ReadOnlySpan<char> text, out ulong hash) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out hash);

    public void Add(ulong word)
    {
        if (Count < WordsMax) _words[Count++] = (uint)word;
        else _words[WordsMax - 1] = (uint)(StableHash.Combine(_words[WordsMax - 1], word) >> 32);
    }

    /// <returns>The shape itself if there are no words.</returns>
    public readonly ulong Hash(int mask)
    {
        var hash = Shape;
        for (var i = 0; i < Measure(mask); i++)
            hash = StableHash.Combine(hash, (mask & (1 << i)) != 0 ? ulong.MaxValue : _words[i]);
        return hash;
    }

    /// <returns>The smallest mask that covers both; a tail if their lengths differ.</returns>
    public readonly int Compare(in Wording other)
    {
        var mask = Mask | other.Mask;
        var shared = Math.Min(Count, other.Count);
        for (var i = 0; i < shared; i++)
            if (_words[i] != other._words[i]) mask |= 1 << i;
        return Count == other.Count ? mask : GetTail(Math.Min(shared, BitOperations.TrailingZeroCount(mask)));
    }

    public readonly string Format()
    {
        var text = new StringBuilder(Shape.ToString("x16", CultureInfo.InvariantCulture));
        for (var i = 0; i < Measure(Mask); i++)
        {
            if ((Mask & (1 << i)) != 0) text.Append('*', WordDigits);
            else text.Append(_words[i].ToString("x8", CultureInfo.InvariantCulture));
        }

        return text.ToString();
    }

    /// <summary>Whether the mask is a tail, as opposed to a few of this wording's own words.</summary>
    public readonly bool IsTail(int mask) => mask >> Count != 0 || BitOperations.PopCount((uint)mask) > MaskedMax;

    private readonly int Measure(int mask) => IsTail(mask) ? WordsMax : Count;

    private static int[] ListMasks(int words)
    {
        var masks = new List<int>();
        for (var masked = 1; masked <= MaskedMax; masked++)
        {
            for (var mask = 1; mask < 1 << words; mask++)
                if (BitOperations.PopCount((uint)mask) == masked) masks.Add(mask);
        }

        for (var first = Math.Min(words, WordsMax - 1); first >= BeginningWordsMin; first--) masks.Add(GetTail(first));
        return [.. masks.Distinct()];
    }

    [InlineArray(WordsMax)]
    private struct Words
    {
        private uint _first;
    }
}
