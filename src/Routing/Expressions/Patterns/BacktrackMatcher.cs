using System.Numerics;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>Finds a match and its groups by backtracking. No instruction is tried twice at the same position, so the
/// time is linear in both the pattern and the text.</summary>
/// <remarks>Only for short texts, because the visited table needs one bit for each fork and join at each
/// position.</remarks>
internal sealed class BacktrackMatcher(PatternProgram program)
{
    /// <summary>Bits of the visited table: 32 KiB, the first-level cache of most processors.</summary>
    public const int VisitedMax = 256 * 1024;

    private const int Restore = -1; // marks a stack entry that restores a capture group's offset on backtracking

    private readonly Instruction[] _instructions = program.Instructions;
    private readonly (int[] ByInstruction, int Count) _rows = AssignRows(program);
    private readonly AsciiRun?[] _loops =
        [.. Enumerable.Range(0, program.Instructions.Length).Select(index => FindLoop(program, index))];

    private readonly Continuation?[] _continuations = new Continuation?[program.Instructions.Length];

    private ulong[] _visited = new ulong[16];

    // The backtracking stack. In a Restore entry, Old is a capture group's former offset. In any other entry, it is how
    // many positions before At remain to be tried.
    private (int Instruction, int At, int Old)[] _jobs = new (int, int, int)[64];
    private int _jobCount;

    public bool Suits(int length) => (long)_rows.Count * (length + 1) <= VisitedMax;

    /// <summary>
    /// Finds the match that begins at <paramref name="start"/> and does not go past <paramref name="end"/>.
    /// </summary>
    /// <param name="text">Valid UTF-8. Assertions see the whole text.</param>
    /// <param name="start">Where the match begins.</param>
    /// <param name="end">The match cannot consume anything at or after this offset.</param>
    /// <param name="bounds">Receives the start and end of the match and of each group; -1 for a group that did not
    /// participate.</param>
    public bool TryMatch(ReadOnlySpan<byte> text, int start, int end, Span<int> bounds)
    {
        var words = (_rows.Count * (end - start + 1) + 63) / 64;
        if (_visited.Length < words) _visited = new ulong[words];
        else _visited.AsSpan(0, words).Clear();
        bounds.Fill(-1);
        bounds[0] = start;
        _jobCount = 0;
        Push(program.Start, start, 0);
        while (_jobCount > 0)
        {
            var (instruction, at, old) = _jobs[--_jobCount];
            if (at != Restore && old > 0) PushEarlier(instruction, at - old, old, text[..end]);
            if (at == Restore) bounds[instruction] = old;
            else if (TryRun(instruction, at, text, start, end, bounds)) return true;
        }

        return false;
    }

    private bool TryRun(int index, int at, ReadOnlySpan<byte> text, int start, int end, Span<int> bounds)
    {
        var alphabet = program.Alphabet;
        while (true)
        {
            var row = _rows.ByInstruction[index];
            var bit = row * (end - start + 1) + (at - start);
            if (row >= 0)
            {
                if ((_visited[bit >> 6] >> (bit & 63) & 1) != 0) return false;
                _visited[bit >> 6] |= 1UL << (bit & 63);
            }

            ref readonly var instruction = ref _instructions[index];
            switch (instruction.Operation)
            {
                case PatternOperation.Consume:
                    if (at >= end) return false;
                    var length = 1;
                    int lead = text[at];
                    if (!(lead < 0x80
                        ? alphabet.ContainsAscii(instruction.Other, lead)
                        : alphabet.Contains(
                            instruction.Other, alphabet.ClassOf(PatternText.RuneAt(text, at, out length)))))
                        return false;
                    at += length;
                    break;
                case PatternOperation.Split:
                    var run = _loops[index] is { } loop ? VisitRun(loop, text[at..end], bit + 1) : 0;
                    at += run;
                    Push(instruction.Other, at, run > 0 && IsBody(program, instruction.Next, index) ? run : 0);
                    break;
                case PatternOperation.Save:
                    if (instruction.Other < bounds.Length)
                    {
                        Push(instruction.Other, Restore, bounds[instruction.Other]);
                        bounds[instruction.Other] = at;
                    }

                    break;
                case PatternOperation.Assert:
                    if (!PatternText.Holds((Look)instruction.Other, text, at)) return false;
                    break;
                case PatternOperation.Match:
                    bounds[1] = at;
                    return true;
                default:
                    return false;
            }

            index = instruction.Next;
        }
    }

    /// <summary>Runs many iterations of a loop over one character set at once, and stops at a position that was already
    /// visited.</summary>
    /// <param name="firstBit">The loop's bit in the visited table, for the position after the first character.</param>
    /// <returns>The bytes consumed.</returns>
    private int VisitRun(AsciiRun loop, ReadOnlySpan<byte> text, int firstBit)
    {
        var run = 0;
        while (run < text.Length)
        {
            ref var word = ref _visited[(firstBit + run) >> 6];
            var shift = (firstBit + run) & 63;
            var unvisited = Math.Min(BitOperations.TrailingZeroCount(word >> shift), 64 - shift);
            var taken = loop.Measure(text.Slice(run, Math.Min(unvisited, text.Length - run)));
            if (taken > 0) word |= ulong.MaxValue >> (64 - taken) << shift;
            run += taken;
            if (taken < 64 - shift) break;
        }

        return run;
    }

    /// <summary>Recognises a loop that repeats a single character set, such as <c>\d*</c> or <c>.*?</c>.</summary>
    /// <returns>The ASCII characters that the loop can consume without first trying the rest of the pattern. For a
    /// greedy loop, that is the whole set. For a lazy loop, it is the characters of the set with which the rest of the
    /// pattern cannot begin. Null if the instruction is not such a loop, or if a lazy loop is not followed by an
    /// instruction that consumes a character.</returns>
    private static AsciiRun? FindLoop(PatternProgram program, int index)
    {
        var (operation, first, second) = program.Instructions[index];
        if (operation != PatternOperation.Split) return null;
        if (IsBody(program, first, index)) return new(rune => Takes(first, rune));
        if (!IsBody(program, second, index)) return null;
        while (program.Instructions[first].Operation == PatternOperation.Save) first = program.Instructions[first].Next;
        return program.Instructions[first].Operation == PatternOperation.Consume
            ? new(rune => Takes(second, rune) && !Takes(first, rune)) : null;

        bool Takes(int consumer, int rune) =>
            program.Alphabet.ContainsAscii(program.Instructions[consumer].Other, rune);
    }

    private static bool IsBody(PatternProgram program, int index, int loop) =>
        program.Instructions[index] is { Operation: PatternOperation.Consume } body && body.Next == loop;

    /// <summary>Assigns a row of the visited table to each instruction that branches or has several predecessors. Other
    /// instructions get -1, because they cannot be reached more often than their only predecessor.</summary>
    private static (int[], int) AssignRows(PatternProgram program)
    {
        var ways = new int[program.Instructions.Length];
        ways[program.Start]++;
        foreach (var (operation, next, other) in program.Instructions)
        {
            if (operation is not (PatternOperation.Match or PatternOperation.Fail)) ways[next]++;
            if (operation == PatternOperation.Split) ways[other]++;
        }

        var (rows, count) = (new int[ways.Length], 0);
        for (var i = 0; i < rows.Length; i++)
            rows[i] = ways[i] > 1 || program.Instructions[i].Operation == PatternOperation.Split ? count++ : -1;
        return (rows, count);
    }

    /// <summary>Schedules the next position that a greedy loop gives back.</summary>
    private void PushEarlier(int instruction, int first, int positions, ReadOnlySpan<byte> text)
    {
        var continuation = _continuations[instruction] ??= new Continuation(program, instruction);
        var last = continuation.FindLast(text[first..], positions);
        if (last >= 0) Push(instruction, first + last, last);
    }

    private void Push(int instruction, int at, int old)
    {
        if (_jobCount == _jobs.Length) Array.Resize(ref _jobs, _jobs.Length * 2);
        _jobs[_jobCount++] = (instruction, at, old);
    }
}
