using System.Buffers;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>How the rest of a pattern can begin after a greedy loop such as <c>.*</c>. The loop gives its characters
/// back one by one, and this finds the next position worth trying with one vectorised search.</summary>
internal sealed class Continuation
{
    private readonly byte[] _literal;
    private readonly SearchValues<byte>? _first; // null if the rest may match without consuming a character

    /// <param name="index">The first instruction after the loop.</param>
    public Continuation(PatternProgram program, int index)
    {
        _literal = ReadLiteral(program, index);
        if (StartFilter.FindConsumers(program, [index]) is not { } consumers) return;
        var first = Enumerable.Range(0, 128)
            .Where(rune => consumers.Exists(consumer => program.Alphabet.ContainsAscii(consumer.Other, rune)));
        _first = SearchValues.Create([.. first.Select(rune => (byte)rune)]);
    }

    /// <param name="text">The text from the first position to try.</param>
    /// <param name="positions">How many positions remain. The text has an ASCII character at each of them.</param>
    /// <returns>The last position at which the rest may match, or -1.</returns>
    public int FindLast(ReadOnlySpan<byte> text, int positions)
    {
        if (_literal.Length > 1)
            return text[..Math.Min(text.Length, positions - 1 + _literal.Length)].LastIndexOf(_literal);
        return _first is null ? positions - 1 : text[..positions].LastIndexOfAny(_first);
    }

    /// <returns>The ASCII characters that must follow, up to the first choice.</returns>
    private static byte[] ReadLiteral(PatternProgram program, int index)
    {
        const int BytesMax = 32;
        var alphabet = program.Alphabet;
        var literal = new List<byte>();
        for (; literal.Count < BytesMax; index = program.Instructions[index].Next)
        {
            var (operation, _, set) = program.Instructions[index];
            if (operation == PatternOperation.Save) continue;
            if (operation != PatternOperation.Consume || alphabet.GetSingle(set) is not (>= 0 and < 128 and var rune))
                break;
            literal.Add((byte)rune);
        }

        return [.. literal];
    }
}
