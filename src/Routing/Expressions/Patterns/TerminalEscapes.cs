namespace Weir.Routing.Expressions.Patterns;

/// <summary>Finds and removes ANSI escape sequences, which colour a line or otherwise control a terminal.</summary>
internal static class TerminalEscapes
{
    // CSI and OSC sequences, begun by ESC or by the one-character CSI.
    private static readonly GoRegex Sequence = GoRegex.Compile(
        "[\\x{1B}\\x{9B}][\\[\\]()#;?]*(?:(?:(?:[a-zA-Z\\d]*(?:;[a-zA-Z\\d]*)*)?\\x07)"
        + "|(?:(?:\\d{1,4}(?:;\\d{0,4})*)?[\\dA-PR-TZcf-ntqry=><~]))");

    /// <summary>A quick test for a byte that can start a sequence: 0x1B, or the 0x9B of 0xC2 0x9B. Nearly all lines
    /// have neither.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> line) => line.ContainsAny((byte)0x1b, (byte)0x9b);

    /// <param name="to">At least as long as the line.</param>
    /// <returns>Bytes written.</returns>
    public static int Strip(ReadOnlySpan<byte> line, Span<byte> to)
    {
        var (written, kept) = (0, 0);
        Span<int> bounds = stackalloc int[Sequence.BoundsEach];
        using var search = Sequence.Search(line);
        while (search.TryNext(bounds))
        {
            line[kept..bounds[0]].CopyTo(to[written..]);
            written += bounds[0] - kept;
            kept = bounds[1];
        }

        line[kept..].CopyTo(to[written..]);
        return written + line.Length - kept;
    }
}
