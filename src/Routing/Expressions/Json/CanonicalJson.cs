using System.Buffers.Text;
using System.Globalization;
using Weir.Protocol.Collections;

namespace Weir.Routing.Expressions.Json;

/// <summary>Rewrites a JSON object or array as Promtail does when it extracts one, so that later stages see the same
/// text as in Promtail: without white space, and with Go's escapes and numbers. Its memory is rented.</summary>
internal readonly ref struct CanonicalJson
{
    private readonly byte[] _rented;

    /// <param name="json">Text that <see cref="JsonScanner"/> has accepted.</param>
    public CanonicalJson(ReadOnlySpan<byte> json)
    {
        _rented = BufferPool.Rent(json.Length * (1 + JsonQuote.GrowthMax));
        var decoded = _rented.AsSpan(0, json.Length);
        var to = _rented.AsSpan(json.Length);
        var written = 0;
        for (var at = 0; at < json.Length;)
        {
            var first = json[at];
            var isNumber = first == '-' || char.IsAsciiDigit((char)first);
            var token = json[at..(isNumber || first == '"' ? JsonScanner.ReadValue(json, at, 0) : at + 1)];
            if (isNumber) written += WriteNumber(token, to[written..]);
            else if (first == '"')
                written += JsonQuote.Write(decoded[..JsonLiteral.Unescape(token[1..^1], decoded)], to[written..]);
            else if (first > ' ') to[written++] = first;
            at += token.Length;
        }

        Bytes = to[..written];
    }

    public ReadOnlySpan<byte> Bytes { get; }

    public void Dispose() => BufferPool.Return(_rented);

    private static int WriteNumber(ReadOnlySpan<byte> number, Span<byte> to)
    {
        // Copy integers unchanged. Promtail rounds those beyond 2^53, which corrupts ids.
        var isInteger = number.IndexOfAny(".eE"u8) < 0;
        if (isInteger || !Utf8Parser.TryParse(number, out double value, out _) || !double.IsFinite(value))
        {
            number.CopyTo(to);
            return number.Length;
        }

        if (value == 0 || Math.Abs(value) is >= 1e-6 and < 1e21) return JsonLiteral.FormatNumber(value, to);
        value.TryFormat(to, out var length, "R", CultureInfo.InvariantCulture);
        to[..length].Replace((byte)'E', (byte)'e');
        return length;
    }
}
