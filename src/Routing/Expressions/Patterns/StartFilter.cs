using System.Buffers.Binary;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>Speeds up the search for a pattern without a literal prefix, such as <c>(?i)password|token</c>, by skipping
/// ASCII text in which no match can start.</summary>
/// <remarks>Records which characters can occur at each of the first positions of a match, and searches for such a
/// sequence with the Shift-Or algorithm.</remarks>
internal sealed class StartFilter
{
    private const int PositionsMax = 16;

    /// <summary>By ASCII character: bit i is set if the character cannot be at position i of a match.</summary>
    private readonly uint[] _excluded = new uint[128];
    private readonly int _positions;

    public StartFilter(PatternProgram program)
    {
        List<int> reached = [program.Start];
        for (; _positions < PositionsMax && FindConsumers(program, reached) is { } consumers; _positions++)
        {
            var sets = consumers.Select(one => one.Other).Distinct().ToList();
            for (var rune = 0; rune < _excluded.Length; rune++)
                if (!sets.Exists(set => program.Alphabet.ContainsAscii(set, rune))) _excluded[rune] |= 1u << _positions;
            reached = consumers.ConvertAll(one => one.Next);
        }
    }

    /// <returns>An offset before which no match starts; -1 if the text has no match.</returns>
    public int FindCandidate(ReadOnlySpan<byte> text)
    {
        if (_positions == 0) return 0;
        var (excluded, last, failed) = (_excluded, 1u << (_positions - 1), uint.MaxValue);
        var at = 0;
        // Take four ASCII characters at a time until one of them ends a candidate. A character's result stays in the
        // bits above the last position, where nothing is excluded.
        for (; BinaryPrimitives.TryReadUInt32LittleEndian(text[at..], out var four); at += 4)
        {
            if ((four & 0x80808080) != 0) break;
            var next = failed << 4 | excluded[four & 0x7F] << 3 | excluded[four >> 8 & 0x7F] << 2
                | excluded[four >> 16 & 0x7F] << 1 | excluded[four >> 24];
            if ((~next & last * 0b1111) != 0) break;
            failed = next;
        }

        for (; at < text.Length; at++)
        {
            int lead = text[at];
            if ((uint)lead >= (uint)excluded.Length || ((failed = failed << 1 | excluded[lead]) & last) == 0)
                return Math.Max(0, at + 1 - _positions);
        }

        return -1;
    }

    /// <returns>The instructions that may consume the next character, if all assertions hold; null if a match may end
    /// here.</returns>
    public static List<Instruction>? FindConsumers(PatternProgram program, List<int> reached)
    {
        var (pending, seen, consumers) = (new Stack<int>(reached), new HashSet<int>(), new List<Instruction>());
        while (pending.TryPop(out var index))
        {
            var instruction = program.Instructions[index];
            if (!seen.Add(index) || instruction.Operation == PatternOperation.Fail) continue;
            if (instruction.Operation == PatternOperation.Match) return null;
            if (instruction.Operation == PatternOperation.Split) pending.Push(instruction.Other);
            if (instruction.Operation == PatternOperation.Consume) consumers.Add(instruction);
            else pending.Push(instruction.Next);
        }

        return consumers;
    }
}
