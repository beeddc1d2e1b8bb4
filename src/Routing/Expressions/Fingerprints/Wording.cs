using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Which unquoted paths with spaces are read as one value.</summary>
internal enum PathJoining : byte { None, Leading, All }

/// <summary>The hashed words of an error message, which distinguish errors of one <see cref="ErrorIdentity.Family"/>.
/// Words that have proved to be variable data are masked, and the value then stands for all errors that differ only in
/// them.</summary>
/// <remarks>A "tail" is a mask that selects one word and all words after it, so it matches message endings of any
/// length.</remarks>
internal struct Wording
{
    /// <summary>The most words in a wording. Further words are hashed into the last one.</summary>
    public const int WordsMax = 12;

    /// <summary>The fewest constant words that a message must begin with for the rest of it to be masked as free
    /// text.</summary>
    public const int BeginningWordsMin = 2;

    private const int MaskedMax = 3;

    /// <summary>A bit of <see cref="_causeWords"/>. It is set when the system's error text lies inside a skipped value,
    /// such as a quoted string, and not among the hashed words.</summary>
    private const int InValue = 1 << WordsMax;

    private const int CauseRevision = 2;
    private const int ShapeDigits = 16;
    private const int WordDigits = 8;

    /// <summary>The bit masks that can mark a message's words as variable data, indexed by the number of words in the
    /// message.</summary>
    private static readonly int[][] AllMasks = [.. Enumerable.Range(0, WordsMax + 1).Select(ListMasks)];

    private Words _words;
    private int _causeWords; // a bit for each word that belongs to the system's error text

    /// <summary>A hash of the error's family and its line of source code. Two messages are compared only if this hash
    /// is equal.</summary>
    public ulong Shape { readonly get; set; }

    public int Count { readonly get; private set; }

    /// <summary>Bit n is set if word n is data.</summary>
    public int Mask { readonly get; set; }

    /// <summary>A hash of the <see cref="SystemTexts"/> in the message, or 0. It is added to the fingerprint if they
    /// lie in a value or in masked words.</summary>
    public ulong Cause { readonly get; private set; }

    /// <summary>The error's fingerprint if the words that follow a file path are read as part of a path with spaces; 0
    /// if the message has no such words.</summary>
    public ulong PathKind { readonly get; set; }

    /// <summary>Whether the words after the start of a path have proved to belong to that path. The wording then stands
    /// for all kinds with the same <see cref="PathKind"/>.</summary>
    public bool IsPathData { readonly get; set; }

    /// <summary>How paths with spaces are read. Used only while words are being added.</summary>
    public PathJoining Joining { get; init; }

    /// <summary>Set while words are being added, if some of them may belong to a path.</summary>
    public bool HasPathWords { readonly get; set; }

    /// <summary>A copy without the system's error text, which gives the ids from before
    /// <see cref="CauseRevision"/>.</summary>
    public readonly Wording WithoutCause => this with { Cause = 0, _causeWords = 0 };

    /// <summary>The fingerprint of the error's kind. If words are masked, it covers all kinds that differ only in
    /// them.</summary>
    public readonly ulong Fingerprint => IsPathData ? PathKind : Hash(Mask);

    /// <summary>The bit masks that can mark this message's words as variable data. Masks of one to three words come
    /// first, and then masks for the whole end of the message.</summary>
    public readonly int[] Masks => AllMasks[Count];

    public readonly uint this[int index] => _words[index];

    public static int GetTail(int firstWord) => (1 << WordsMax) - (1 << firstWord);

    /// <param name="marks">From <see cref="FormatMarks"/>.</param>
    public static bool TryParse(string? text, string? marks, out Wording wording)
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

        if (marks?.Split('-') is [var cause, var causeWords, var pathKind, var isPathData, ..])
        {
            wording.Cause = ParseOrZero(cause);
            wording._causeWords = (int)ParseOrZero(causeWords);
            wording.PathKind = ParseOrZero(pathKind);
            wording.IsPathData = isPathData == "1";
        }

        return true;

        static ulong ParseOrZero(string digits) => TryParseHash(digits, out var number) ? number : 0;
    }

    public static bool TryParseHash(ReadOnlySpan<char> text, out ulong hash) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out hash);

    /// <summary>Clears the words, so that an exception that is found later can replace them. It also turns off
    /// <see cref="PathJoining.Leading"/>, to keep the stored ids of such exceptions.</summary>
    public void Restart() => this = Joining == PathJoining.All ? new Wording { Joining = Joining } : default;

    public void Add(ulong word)
    {
        if (Count < WordsMax) _words[Count++] = (uint)word;
        else _words[WordsMax - 1] = (uint)(StableHash.Combine(_words[WordsMax - 1], word) >> 32);
    }

    /// <param name="isInValue">Whether the text lies in a value. If not, it begins at the last added word.</param>
    public void AddCause(SystemText text, bool isInValue)
    {
        Cause = StableHash.Combine(Cause, text.Hash);
        _causeWords |= isInValue ? InValue : (((1 << text.Words) - 1) << (Count - 1)) & GetTail(0);
    }

    /// <summary>Whether the id is that of this kind of error, or of a merged group of kinds that it can belong
    /// to.</summary>
    public readonly bool HasId(string service, ulong id)
    {
        if (ErrorKindId.Of(service, Hash(Mask)) == id) return true;
        if (PathKind != 0 && ErrorKindId.Of(service, PathKind) == id) return true;
        foreach (var mask in Masks)
            if ((Mask & ~mask) == 0 && ErrorKindId.Of(service, Hash(mask)) == id) return true;
        return false;
    }

    /// <summary>Whether the id of a silence covers this kind of error.</summary>
    /// <param name="revision">The <see cref="ErrorFingerprint.Revision"/> at the time when the user chose the id.
    /// Before <see cref="CauseRevision"/>, the id of a merged group of kinds ignored the system's error text, such as
    /// "permission denied". An id from that time still matches whatever that text is.</param>
    public readonly bool HasId(string service, string id, long revision) => ErrorKindId.TryParse(id, out var parsed)
        && (HasId(service, parsed) || (revision < CauseRevision && WithoutCause.HasId(service, parsed)));

    /// <returns>The fingerprint, ignoring the words in <paramref name="mask"/>. Equals <see cref="Shape"/> if there are
    /// no words and no cause.</returns>
    public readonly ulong Hash(int mask)
    {
        var hash = Shape;
        for (var i = 0; i < Measure(mask); i++)
            hash = StableHash.Combine(hash, (mask & (1 << i)) != 0 ? ulong.MaxValue : _words[i]);
        return (_causeWords & (mask | InValue)) == 0 ? hash : StableHash.Combine(hash, Cause);
    }

    /// <returns>A bit for each word that differs or is already masked. If the word counts differ, all bits from the
    /// first such word on are set.</returns>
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

    /// <summary>Formats the cause and the path kind. They are kept out of <see cref="Format"/>, whose text evaluators
    /// parse.</summary>
    public readonly string? FormatMarks() => Cause == 0 && PathKind == 0 ? null
        : string.Create(CultureInfo.InvariantCulture, $"{Cause:x}-{_causeWords:x}-{PathKind:x}-{(IsPathData ? 1 : 0)}");

    /// <summary>Whether the mask selects the whole end of a message, as opposed to at most three individual
    /// words.</summary>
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
