using System.Numerics;
using System.Runtime.InteropServices;

namespace Weir.Node.Deliver.Store.Indexing;

/// <summary>A Bloom filter of the words in a block, which can prove that a word is absent.</summary>
/// <remarks>A word is a case-insensitive run of ASCII letters, digits and underscores. Its five bits lie in one 64-bit
/// cell. The filters are stored, so changing the hash needs a new version of the summaries.</remarks>
internal sealed class WordFilter(ulong[] cells)
{
    /// <summary>A filter is halved as long as at most this share of the result's bits is set. Its false positive rate
    /// then stays below 1 %.</summary>
    private const double FillMax = 0.3;

    private const ulong Start = 0x9e3779b97f4a7c15;

    /// <summary>Maps each byte to its lower case, or to 0 if it separates words.</summary>
    private static readonly byte[] Letters =
    [
        .. Enumerable.Range(0, 256).Select(code =>
            char.IsAsciiLetterOrDigit((char)code) || code == '_' ? (byte)char.ToLowerInvariant((char)code) : (byte)0),
    ];

    public ReadOnlySpan<byte> Bytes => MemoryMarshal.AsBytes(cells.AsSpan());

    /// <summary>Creates an empty filter. Its number of cells is a power of two times a factor of at most 15, so it can
    /// be halved many times.</summary>
    public static WordFilter Create(int bytesMax)
    {
        var count = Math.Max(bytesMax / sizeof(ulong), 1);
        var halvings = Math.Max(BitOperations.Log2((uint)count) - 3, 0);
        return new WordFilter(new ulong[count >> halvings << halvings]);
    }

    /// <summary>Returns the hashes of the words that every line containing this text must have.</summary>
    /// <param name="isWhole">Whether the text begins and ends at word boundaries. Otherwise, words at its ends may be
    /// partial, and are omitted.</param>
    public static List<ulong> FindWords(ReadOnlySpan<byte> text, bool isWhole)
    {
        var (words, hash, start) = (new List<ulong>(), Start, 0);
        for (var i = 0; i <= text.Length; i++)
        {
            if (i < text.Length && Letters[text[i]] != 0)
            {
                hash = Step(hash, Letters[text[i]]);
                continue;
            }

            if (i > start && (isWhole || (start > 0 && i < text.Length))) words.Add(hash);
            (hash, start) = (Start, i + 1);
        }

        return words;
    }

    /// <summary>Adds all words of a text.</summary>
    public void Add(ReadOnlySpan<byte> text)
    {
        var (letters, hash) = (Letters, Start);
        foreach (var code in text)
        {
            if (letters[code] is not 0 and var letter) hash = Step(hash, letter);
            else if (hash != Start)
            {
                cells[Locate(hash, cells.Length, out var bits)] |= bits;
                hash = Start;
            }
        }

        if (hash != Start) cells[Locate(hash, cells.Length, out var last)] |= last;
    }

    /// <param name="word">A hash from <see cref="FindWords"/>.</param>
    public static bool MayHave(ReadOnlySpan<byte> filter, ulong word)
    {
        var stored = MemoryMarshal.Cast<byte, ulong>(filter);
        return (stored[Locate(word, stored.Length, out var bits)] & bits) == bits;
    }

    /// <summary>Returns a filter with the same words in as few cells as <see cref="FillMax"/> allows.</summary>
    public WordFilter Shrink()
    {
        if (cells.Length % 2 == 1) return this;
        var (half, set) = (new ulong[cells.Length / 2], 0);
        for (var i = 0; i < half.Length; i++)
            set += BitOperations.PopCount(half[i] = cells[2 * i] | cells[2 * i + 1]);
        return set <= FillMax * 64 * half.Length ? new WordFilter(half).Shrink() : this;
    }

    private static ulong Step(ulong hash, byte letter) => BitOperations.RotateLeft(hash, 7) * 9 + letter;

    private static int Locate(ulong hash, int count, out ulong bits)
    {
        hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93;
        hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93;
        // Each shift picks one bit from six bits of the hash, because a 64-bit shift uses only the low six bits of its
        // count.
        bits = 1UL << (int)(hash >> 58) | 1UL << (int)(hash >> 52) | 1UL << (int)(hash >> 46) | 1UL << (int)(hash >> 40)
            | 1UL << (int)(hash >> 34);
        return (int)((ulong)(uint)hash * (uint)count >> 32);
    }
}
