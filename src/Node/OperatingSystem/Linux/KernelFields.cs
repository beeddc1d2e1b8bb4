using System.Buffers.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Reads the whitespace-separated words of a kernel file one by one.</summary>
internal ref struct KernelFields(ReadOnlySpan<byte> text)
{
    private ReadOnlySpan<byte> _rest = text;

    /// <summary>Finds the number after a key at the start of a line, as in <c>VmSwap:   12 kB</c>.</summary>
    /// <param name="key">The key with its separator, such as <c>VmSwap:</c>.</param>
    /// <param name="number">The number; 0 if it is not found.</param>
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

    /// <summary>Parses an integer. An unsigned value beyond 63 bits becomes <see cref="long.MaxValue"/>.</summary>
    /// <returns>False for <c>max</c>, <c>unlimited</c> and anything else that is not a number.</returns>
    public static bool TryParse(ReadOnlySpan<byte> word, out long number)
    {
        if (Utf8Parser.TryParse(word, out number, out var used) && used == word.Length) return true;
        number = 0;
        if (!Utf8Parser.TryParse(word, out ulong _, out used) || used != word.Length) return false;
        number = long.MaxValue;
        return true;
    }

    /// <returns>The next word; empty after the last one.</returns>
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

    /// <returns>The next word as a number; 0 if it is not one.</returns>
    public long NextNumber() => TryParse(Next(), out var number) ? number : 0;

    public void Skip(int words)
    {
        for (var i = 0; i < words; i++) Next();
    }
}
