using System.Buffers.Text;

namespace Weir.Node.Platform.Linux;

/// <summary>The words of a text that the kernel wrote, one after the other.</summary>
internal ref struct KernelFields(ReadOnlySpan<byte> text)
{
    private ReadOnlySpan<byte> _rest = text;

    /// <summary>Finds the number behind a key at the begin of a line: <c>VmSwap:   12 kB</c>.</summary>
    /// <param name="key">With what ends it, <c>VmSwap:</c>.</param>
    /// <param name="number">0 when there is none.</param>
    public static bool TryFind(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key, out long number)
    {
        number = 0;
        while (true)
        {
            var at = text.IndexOf(key);
            if (at < 0) return false;
            var isFound = at == 0 || text[at - 1] == '\n';
            text = text[(at + key.Length)..];
            if (isFound) return TryParse(new KernelFields(text).Next(), out number);
        }
    }

    /// <summary>Reads a whole number; one beyond 63 bits is the largest there is.</summary>
    /// <returns>False for <c>max</c>, <c>unlimited</c> and anything else that is none.</returns>
    public static bool TryParse(ReadOnlySpan<byte> word, out long number)
    {
        if (Utf8Parser.TryParse(word, out number, out var used) && used == word.Length) return true;
        number = 0;
        if (!Utf8Parser.TryParse(word, out ulong _, out used) || used != word.Length) return false;
        number = long.MaxValue;
        return true;
    }

    /// <returns>Empty behind the last word.</returns>
    public ReadOnlySpan<byte> Next()
    {
        var start = _rest.IndexOfAnyExcept(" \t\n"u8);
        if (start < 0) return _rest = default;
        _rest = _rest[start..];
        var end = _rest.IndexOfAny(" \t\n"u8);
        var word = end < 0 ? _rest : _rest[..end];
        _rest = _rest[word.Length..];
        return word;
    }

    /// <returns>0 when the next word is no number.</returns>
    public long NextNumber() => TryParse(Next(), out var number) ? number : 0;

    public void Skip(int words)
    {
        for (var i = 0; i < words; i++) Next();
    }
}
