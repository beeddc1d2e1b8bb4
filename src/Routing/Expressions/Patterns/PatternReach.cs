namespace Weir.Routing.Expressions.Patterns;

/// <summary>Checks whether a pattern can match any text at all.</summary>
internal static class PatternReach
{
    /// <summary>Follows every path through the pattern. Assertions about lines and word boundaries are assumed to
    /// hold.</summary>
    /// <param name="pattern">The pattern, in Go's syntax. An invalid pattern counts as able to match.</param>
    /// <param name="isAnchored">Whether the pattern must match the whole text.</param>
    /// <param name="first">The code point that every text begins with. If null, the text can be anything, including
    /// empty.</param>
    /// <returns>False only if it is certain that no text matches.</returns>
    public static bool CanMatch(string pattern, bool isAnchored, int? first = null)
    {
        try
        {
            var node = PatternParser.Parse(
                pattern, isAnchored ? PatternFlags.DotNewline : PatternFlags.None, out _);
            return CanMatch(PatternCompiler.Compile(node, isReversed: false), isAnchored, first);
        }
        catch (PatternException)
        {
            return true; // the caller that compiles the pattern reports the error
        }
    }

    private static bool CanMatch(PatternProgram program, bool isAnchored, int? first)
    {
        var seen = new HashSet<Step>();
        var waiting = new Stack<Step>();
        Push(new Step(program.Start, IsAtStart: true, IsAtEnd: false));
        // An unanchored search can also begin after the text's first character.
        if (!isAnchored) Push(new Step(program.Start, IsAtStart: false, IsAtEnd: false));
        while (waiting.TryPop(out var step))
        {
            var instruction = program.Instructions[step.At];
            switch (instruction.Operation)
            {
                // An anchored match that consumed nothing fits only the empty text, which has no first character.
                case PatternOperation.Match when first is null || !isAnchored || !step.IsAtStart: return true;
                case PatternOperation.Consume when !step.IsAtEnd && (first is not { } rune || !step.IsAtStart
                    || program.Consumes(instruction, program.Alphabet.ClassOf(rune))):
                    Push(new Step(instruction.Next, IsAtStart: false, IsAtEnd: false));
                    break;
                case PatternOperation.Split:
                    Push(step with { At = instruction.Next });
                    Push(step with { At = instruction.Other });
                    break;
                case PatternOperation.Save: Push(step with { At = instruction.Next }); break;
                case PatternOperation.Assert:
                    var look = (Look)instruction.Other;
                    if (look == Look.TextStart && !step.IsAtStart) break;
                    Push(step with { At = instruction.Next, IsAtEnd = step.IsAtEnd || look == Look.TextEnd });
                    break;
            }
        }

        return false;

        void Push(Step step)
        {
            if (seen.Add(step)) waiting.Push(step);
        }
    }

    /// <summary>A state in the search for a path through the pattern.</summary>
    /// <param name="At">The index of the instruction.</param>
    /// <param name="IsAtStart">Whether the path is still before the first character of the text.</param>
    /// <param name="IsAtEnd">Whether the path has passed an end-of-text assertion, and so cannot consume another
    /// character.</param>
    private readonly record struct Step(int At, bool IsAtStart, bool IsAtEnd);
}
