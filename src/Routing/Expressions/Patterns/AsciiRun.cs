using System.Buffers;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>The set of ASCII characters that a repetition such as <c>.*</c> consumes. A matcher uses it to skip a run
/// of these characters with one vectorised scan.</summary>
internal sealed class AsciiRun(Func<int, bool> contains)
{
    private readonly SearchValues<byte> _members =
        SearchValues.Create(Enumerable.Range(0, 128).Where(contains).Select(rune => (byte)rune).ToArray());

    /// <returns>How many bytes at the start of the text are members.</returns>
    public int Measure(ReadOnlySpan<byte> text) =>
        text.IndexOfAnyExcept(_members) is >= 0 and var length ? length : text.Length;

    /// <returns>How many bytes at the end of the text are members.</returns>
    public int MeasureBack(ReadOnlySpan<byte> text) => text.Length - 1 - text.LastIndexOfAnyExcept(_members);
}
