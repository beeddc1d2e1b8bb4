using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Finds the keywords of all counters in one pass, so that the cost of a line hardly depends on the number of
/// rules. It hashes four bytes at every second position. Unlike the steps of an automaton, these probes do not wait
/// for each other. Immutable.</summary>
internal sealed class KeywordIndex
{
    public const int WordLengthMin = sizeof(uint), WordsEachMax = 64;

    private const int HashBits = 14;
    private const uint CaseBits = 0x20202020;

    private readonly bool[] _isUsed = new bool[1 << HashBits];
    private readonly Probe?[] _probes = new Probe?[1 << HashBits];

    /// <param name="keywords">The keywords of each counter; null for a counter that has none.</param>
    public KeywordIndex(IReadOnlyList<KeywordSet?> keywords)
    {
        var owners = keywords.SelectMany((one, counter) => (one?.Words ?? []).Select(word => (word, counter)));
        foreach (var same in owners.GroupBy(one => one.word, one => one.counter, StringComparer.OrdinalIgnoreCase))
        {
            var (word, counters) = (Encoding.ASCII.GetBytes(same.Key), same.ToArray());
            // Index two 4-byte pieces of the keyword that are one byte apart, because Find probes only even positions.
            // Take them from the keyword's end, without trailing punctuation, because the end tends to be rarer: in
            // "level":"error", it is the value.
            var last = Math.Max(same.Key.TrimEnd('"', ' ', ':', '=').Length - WordLengthMin, 0);
            Add(word.AsSpan(last), word, last, counters);
            if (last > 0) Add(word.AsSpan(last - 1), word, last - 1, counters);
            for (var before = 0; last == 0 && before <= byte.MaxValue; before++)
                if ((before & CaseBits) != 0) Add([(byte)before, .. word], word, -1, counters);
        }
    }

    /// <summary>Adds to <paramref name="found"/> each counter that has a keyword in the text and is not listed
    /// yet.</summary>
    public void Find(ReadOnlySpan<byte> text, List<int> found)
    {
        for (var at = Skip(text, 0); at <= text.Length - sizeof(uint); at = Skip(text, at + 2))
        {
            var piece = MemoryMarshal.Read<uint>(text[at..]) | CaseBits;
            for (var probe = _probes[Hash(piece)]; probe is not null; probe = probe.Next)
            {
                var start = at - probe.Offset;
                if (probe.Piece != piece || start < 0 || start + probe.Word.Length > text.Length
                    || !Ascii.EqualsIgnoreCase(text.Slice(start, probe.Word.Length), probe.Word))
                    continue;
                foreach (var counter in probe.Counters)
                    if (!found.Contains(counter)) found.Add(counter);
            }
        }
    }

    /// <returns>The next position whose hash is in use, or one near the end of the text.</returns>
    private int Skip(ReadOnlySpan<byte> text, int at)
    {
        ref var bytes = ref MemoryMarshal.GetReference(text);
        ref var isUsed = ref MemoryMarshal.GetArrayDataReference(_isUsed);
        for (var last = text.Length - sizeof(uint); at <= last; at += 2)
        {
            var piece = Unsafe.ReadUnaligned<uint>(ref Unsafe.Add(ref bytes, (uint)at)) | CaseBits;
            if (Unsafe.Add(ref isUsed, Hash(piece))) break;
        }

        return at;
    }

    private static uint Hash(uint piece) => piece * 0x9e3779b1 >> (32 - HashBits);

    private void Add(ReadOnlySpan<byte> bytes, byte[] word, int offset, int[] counters)
    {
        var piece = MemoryMarshal.Read<uint>(bytes) | CaseBits;
        _isUsed[Hash(piece)] = true;
        _probes[Hash(piece)] = new Probe(piece, word, offset, counters, _probes[Hash(piece)]);
    }

    /// <param name="Offset">The position of the four bytes of <c>Piece</c> in the keyword.</param>
    private sealed record Probe(uint Piece, byte[] Word, int Offset, int[] Counters, Probe? Next);
}
