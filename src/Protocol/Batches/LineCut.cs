namespace Weir.Protocol.Batches;

/// <summary>Finds the position at which to split a line that is too long for one entry.</summary>
public static class LineCut
{
    /// <param name="text">UTF-8, or bytes of any kind.</param>
    /// <returns>The length of the longest prefix that fits into <paramref name="bytesMax"/> and splits no UTF-8
    /// character. At least 1, unless the text is empty.</returns>
    public static int At(ReadOnlySpan<byte> text, int bytesMax)
    {
        if (text.Length <= bytesMax) return text.Length;
        var cut = bytesMax;
        while (cut > bytesMax - 3 && cut > 1 && (text[cut] & 0xc0) == 0x80) cut--;
        return cut;
    }
}
