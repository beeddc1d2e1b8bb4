using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Weir.Protocol.Checksums;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>A deterministic automaton (DFA) whose states are built on demand. Once warm, it needs one table lookup per
/// character.</summary>
/// <remarks>A state is the ordered list of instructions that wait for a character. Whether a match ends at a position
/// is known only one character later, when assertions can see that character, so the match flag is on transitions and
/// not on states. Not thread-safe.</remarks>
internal sealed class LazyAutomaton
{
    /// <summary>The cache limit for most patterns, counted in table cells and cached instructions of 4 bytes each. An
    /// automaton that exceeds its limit is reset. Large patterns get a higher limit, up to
    /// <see cref="CellsOfListsMax"/>.</summary>
    public const int CellsMax = 256 * 1024;

    /// <summary>The highest cache limit, 16 MiB. The limit grows with the size of the pattern, because a long list of
    /// names, <c>a|b|…</c>, needs a state for each character.</summary>
    private const int CellsOfListsMax = 4 * 1024 * 1024;

    private const int Dead = 0;

    /// <summary>After this many characters that keep the state, a vectorised scan pays off.</summary>
    private const int ShortRunMax = 24;

    private readonly PatternProgram _program;
    private readonly bool _isUnanchored;
    private readonly bool _isLongest;
    private readonly int _stride;
    private readonly int _cellsMax;
    private readonly Dictionary<int[], int> _ids = new(StateEquality.Instance);
    private readonly List<int[]> _states = [];
    // by state: the characters that are known to take one step back to it; null until a long run has needed them
    private readonly List<(AsciiRun? Run, int Step)> _loops = [];
    private readonly int[] _pending;
    private readonly int[] _seen;
    private readonly int[] _listed;
    private readonly List<int> _seeds = [];
    // the start state for each kind of preceding character; Dead until it is built
    private readonly int[] _starts = new int[4];
    private readonly bool _seesLines;
    private readonly bool _seesWords;
    private int[] _next;
    private int _generation;
    private int _cells;

    /// <param name="program">The compiled pattern, forward or reversed.</param>
    /// <param name="isUnanchored">A match may begin anywhere.</param>
    /// <param name="isLongest">Whether to find the longest match from a position, instead of the one with the highest
    /// priority.</param>
    public LazyAutomaton(PatternProgram program, bool isUnanchored, bool isLongest)
    {
        _program = program;
        _isUnanchored = isUnanchored;
        _isLongest = isLongest;
        _stride = program.Alphabet.Count + 1;
        _cellsMax = (int)Math.Clamp((long)program.Instructions.Length * _stride, CellsMax, CellsOfListsMax);
        _next = new int[_stride * 16];
        _pending = new int[program.Instructions.Length * 2 + 2];
        _seen = new int[program.Instructions.Length];
        _listed = new int[program.Instructions.Length];
        foreach (var instruction in program.Instructions)
        {
            if (instruction.Operation != PatternOperation.Assert) continue;
            _seesLines |= (Look)instruction.Other == Look.LineStart;
            _seesWords |= (Look)instruction.Other is Look.WordBoundary or Look.NoWordBoundary;
        }

        Reset();
    }

    // One sample code point for each kind of preceding character that assertions can distinguish.
    private static ReadOnlySpan<int> Kinds => [PatternText.None, '\n', 'a', ' '];

    /// <summary>Reads forwards from <paramref name="from"/>; finds where the leftmost match ends.</summary>
    /// <param name="text">Valid UTF-8.</param>
    /// <param name="from">The offset at which the search starts. Only assertions see the text before it.</param>
    /// <param name="isAnyEnough">Whether to stop at the first match found, for a caller that only asks whether there is
    /// a match.</param>
    /// <returns>The offset at which the match ends, or -1 if there is no match.</returns>
    public int FindEnd(ReadOnlySpan<byte> text, int from, bool isAnyEnough)
    {
        var state = StartAfter(from > 0 ? PatternText.RuneBefore(text, from, out _) : PatternText.None);
        var ascii = _program.Alphabet.Ascii;
        var found = -1;
        for (var at = from; at < text.Length;)
        {
            var length = 1;
            int lead = text[at];
            var runeClass = lead < 0x80
                ? ascii[lead] : _program.Alphabet.ClassOf(PatternText.RuneAt(text, at, out length));
            var step = _next[state * _stride + runeClass];
            if (step == 0) step = Build(ref state, runeClass);
            if (step >> 1 == state + 1 && lead < 0x80) at += CountRepeats(text[(at + 1)..], state, step);
            if ((step & 1) != 0)
            {
                found = at;
                if (isAnyEnough) return found;
            }

            state = (step >> 1) - 1;
            if (state == Dead) return found;
            at += length;
        }

        return (EndStep(ref state) & 1) != 0 ? text.Length : found;
    }

    /// <summary>
    /// Reads backwards from <paramref name="end"/>; finds the leftmost start of a match that ends there.
    /// </summary>
    public int FindStart(ReadOnlySpan<byte> text, int from, int end)
    {
        var state = StartAfter(end < text.Length ? PatternText.RuneAt(text, end, out _) : PatternText.None);
        var ascii = _program.Alphabet.Ascii;
        var found = -1;
        for (var at = end; at > from;)
        {
            var length = 1;
            int last = text[at - 1];
            var runeClass = last < 0x80
                ? ascii[last] : _program.Alphabet.ClassOf(PatternText.RuneBefore(text, at, out length));
            var step = _next[state * _stride + runeClass];
            if (step == 0) step = Build(ref state, runeClass);
            if (step >> 1 == state + 1 && last < 0x80) at -= CountRepeatsBack(text[from..(at - 1)], state, step);
            if ((step & 1) != 0) found = at;
            state = (step >> 1) - 1;
            if (state == Dead) return found;
            at -= length;
        }

        // Take one last step with the character before the search range, if there is one, because assertions such as \b
        // depend on it.
        var before = from > 0 ? _program.Alphabet.ClassOf(PatternText.RuneBefore(text, from, out _)) : _stride - 1;
        var lastStep = _next[state * _stride + before];
        if (lastStep == 0) lastStep = Build(ref state, before);
        return (lastStep & 1) != 0 ? from : found;
    }

    /// <summary>Counts the ASCII characters that take the same step from a state back to itself. No look-up here
    /// depends on the one before, so the processor overlaps them.</summary>
    private int CountRepeats(ReadOnlySpan<byte> text, int state, int step)
    {
        var row = _next.AsSpan(state * _stride, _stride);
        var ascii = _program.Alphabet.Ascii;
        for (var at = 0; at < text.Length; at++)
        {
            int lead = text[at];
            if ((uint)lead >= (uint)ascii.Length || row[ascii[lead]] != step) return at;
            if (at == ShortRunMax) return at + GetLoop(state, step).Measure(text[at..]);
        }

        return text.Length;
    }

    /// <summary>Counts from the end of the text, like <see cref="CountRepeats"/>.</summary>
    private int CountRepeatsBack(ReadOnlySpan<byte> text, int state, int step)
    {
        var row = _next.AsSpan(state * _stride, _stride);
        var ascii = _program.Alphabet.Ascii;
        for (var count = 0; count < text.Length; count++)
        {
            int last = text[text.Length - 1 - count];
            if ((uint)last >= (uint)ascii.Length || row[ascii[last]] != step) return count;
            if (count == ShortRunMax) return count + GetLoop(state, step).MeasureBack(text[..^count]);
        }

        return text.Length;
    }

    private AsciiRun GetLoop(int state, int step)
    {
        var (run, knownStep) = _loops[state];
        return run is not null && knownStep == step ? run : CreateLoop(state, step);
    }

    private AsciiRun CreateLoop(int state, int step)
    {
        var run = new AsciiRun(rune => _next[state * _stride + _program.Alphabet.Ascii[rune]] == step);
        _loops[state] = (run, step);
        return run;
    }

    private int EndStep(ref int state)
    {
        var step = _next[state * _stride + _stride - 1];
        return step != 0 ? step : Build(ref state, _stride - 1);
    }

    private void Reset()
    {
        _ids.Clear();
        _states.Clear();
        _loops.Clear();
        Array.Clear(_next);
        Array.Clear(_starts);
        _cells = 0;
        Intern([-1]); // state 0 is the dead state, from which nothing can match
    }

    private int StartAfter(int rune)
    {
        var header = Header(rune, isSearching: _isUnanchored);
        if (_starts[header >> 1] != Dead) return _starts[header >> 1];
        _seeds.Clear();
        _seeds.Add(header);
        if (!_isUnanchored) _seeds.Add(_program.Start);
        return _starts[header >> 1] = InternSeeds();
    }

    /// <summary>Computes the first number of a state, which encodes the kind of the preceding character and whether a
    /// match may still begin.</summary>
    private int Header(int before, bool isSearching)
    {
        var kind = before switch
        {
            _ when !_program.HasAssertions => 0,
            PatternText.None => 0,
            '\n' when _seesLines => 1,
            _ => _seesWords && PatternText.IsWord(before) ? 2 : 3,
        };
        return kind << 1 | (isSearching ? 1 : 0);
    }

    private int InternSeeds()
    {
        var lookup = _ids.GetAlternateLookup<ReadOnlySpan<int>>();
        var seeds = System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_seeds);
        return lookup.TryGetValue(seeds, out var id) ? id : Intern(seeds.ToArray());
    }

    private int Intern(int[] state)
    {
        var id = _states.Count;
        _states.Add(state);
        _loops.Add(default);
        _ids.Add(state, id);
        _cells += _stride + state.Length;
        if (_next.Length < (id + 1) * _stride) Array.Resize(ref _next, _next.Length * 2);
        return id;
    }

    /// <summary>Computes a transition and caches it.</summary>
    /// <param name="state">The current state. It gets a new number if the automaton is reset.</param>
    /// <param name="runeClass">The class of the next character. The last class stands for the end of the text.</param>
    /// <returns>(the next state + 1) × 2, plus 1 if a match ends before the character.</returns>
    private int Build(ref int state, int runeClass)
    {
        if (_cells > _cellsMax)
        {
            var kept = _states[state];
            Reset();
            state = Intern(kept);
        }

        var header = _states[state][0];
        var before = Kinds[header >> 1];
        var after = runeClass < _stride - 1 ? _program.Alphabet.Representatives[runeClass] : PatternText.None;
        _generation++;
        _seeds.Clear();
        _seeds.Add(0);
        var isMatch = false;
        var seeds = _states[state];
        var isCut = false;
        for (var i = 1; i < seeds.Length && !isCut; i++)
            isCut = Follow(seeds[i], before, after, runeClass, ref isMatch);
        var isSearching = (header & 1) != 0 && !isCut;
        if (isSearching) isSearching = !Follow(_program.Start, before, after, runeClass, ref isMatch);
        _seeds[0] = Header(after, isSearching);
        var next = _seeds.Count == 1 && !isSearching ? Dead : InternSeeds();
        if (next == state) _loops[state] = default; // the loop has got another character
        return _next[state * _stride + runeClass] = (next + 1) << 1 | (isMatch ? 1 : 0);
    }

    /// <returns>Whether a match was reached that rules out all alternatives of lower priority.</returns>
    private bool Follow(int first, int before, int after, int runeClass, ref bool isMatch)
    {
        var pending = 0;
        _pending[pending++] = first;
        while (pending > 0)
        {
            var index = _pending[--pending];
            if (_seen[index] == _generation) continue;
            _seen[index] = _generation;
            ref readonly var instruction = ref _program.Instructions[index];
            switch (instruction.Operation)
            {
                case PatternOperation.Split:
                    _pending[pending++] = instruction.Other;
                    _pending[pending++] = instruction.Next;
                    break;
                case PatternOperation.Save:
                case PatternOperation.Assert when PatternText.Holds((Look)instruction.Other, before, after):
                    _pending[pending++] = instruction.Next;
                    break;
                case PatternOperation.Match:
                    isMatch = true;
                    if (!_isLongest) return true;
                    break;
                case PatternOperation.Consume when after != PatternText.None
                    && _listed[instruction.Next] != _generation && _program.Consumes(instruction, runeClass):
                    _listed[instruction.Next] = _generation;
                    _seeds.Add(instruction.Next);
                    break;
            }
        }

        return false;
    }

    private sealed class StateEquality : IEqualityComparer<int[]>, IAlternateEqualityComparer<ReadOnlySpan<int>, int[]>
    {
        public static readonly StateEquality Instance = new();

        public bool Equals(int[]? one, int[]? other) => one.AsSpan().SequenceEqual(other);

        public bool Equals(ReadOnlySpan<int> one, int[] other) => one.SequenceEqual(other);

        public int GetHashCode([DisallowNull] int[] state) => GetHashCode(state.AsSpan());

        public int GetHashCode(ReadOnlySpan<int> state) => (int)TableHash.Of(MemoryMarshal.AsBytes(state), 0);

        public int[] Create(ReadOnlySpan<int> state) => state.ToArray();
    }
}
