using System.Buffers;

namespace Weir.Protocol.Prometheus;

/// <summary>Reads the labels of a series in the Prometheus text format: <c>name{a="b"}</c> or <c>{"name",
/// "a"="b"}</c>.</summary>
/// <remarks>The metric's name is the label <c>__name__</c>. Escapes are left in: see <see cref="Unescape"/>.</remarks>
public ref struct SeriesReader(ReadOnlySpan<byte> series)
{
    // A name that contains one of these characters, or a control character, must be quoted.
    private static readonly SearchValues<byte> NameEnds =
        SearchValues.Create([.. " {}=,\"\\"u8, .. Enumerable.Range(0, ' ').Select(control => (byte)control)]);

    private readonly ReadOnlySpan<byte> _series = series;
    private int _at;
    private bool _isWithin;

    public static ReadOnlySpan<byte> MetricName => "__name__"u8;

    public ReadOnlySpan<byte> Name { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>The error message. Empty if reading ended normally after the last label.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>Whether the current label is a quoted text without a value, which is the metric's name.</summary>
    internal bool IsNameAlone { get; private set; }

    /// <returns>False at the end and at a fault: <see cref="Problem"/> tells them apart.</returns>
    public bool TryRead()
    {
        SkipBlanks();
        if (!_isWithin)
        {
            if (Next() != '{')
            {
                if (_at == _series.Length) return false;
                if (_at > 0) return Fail("text follows the name");
                Name = MetricName;
                Value = Word();
                return !Value.IsEmpty || Fail("a name is missing");
            }

            _isWithin = true;
            _at++;
            SkipBlanks();
        }
        else if (Next() == ',') // Prometheus does not require the comma
        {
            _at++;
            SkipBlanks();
        }

        return Next() == '}' ? EndsHere() : TryReadLabel();
    }

    /// <summary>Writes a value without its escapes.</summary>
    /// <param name="plain">As long as <paramref name="escaped"/>.</param>
    /// <returns>Bytes written.</returns>
    public static int Unescape(ReadOnlySpan<byte> escaped, Span<byte> plain) =>
        PageEscapes.Remove(escaped, plain, hasQuotes: true);

    /// <summary>Returns the metric's name, whether it is before or inside the braces. Empty if the series has no
    /// name.</summary>
    internal static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> series)
    {
        var labels = new SeriesReader(series);
        while (labels.TryRead())
            if (labels.Name.SequenceEqual(MetricName)) return labels.Value;
        return default;
    }

    private bool TryReadLabel()
    {
        var isQuoted = Next() == '"';
        if (isQuoted)
        {
            if (!TryReadQuoted(out var quoted)) return false;
            Name = quoted;
        }
        else
        {
            Name = Word();
        }

        if (Name.IsEmpty) return Fail("a label has no name");
        SkipBlanks();
        IsNameAlone = Next() != '=';
        if (IsNameAlone)
        {
            Value = Name;
            Name = MetricName;
            return (isQuoted && Next() is ',' or '}') || Fail("a label has no value");
        }

        _at++;
        SkipBlanks();
        if (Next() != '"') return Fail("a label's value is not in quotes");
        if (!TryReadQuoted(out var value)) return false;
        Value = value;
        return true;
    }

    private bool TryReadQuoted(out ReadOnlySpan<byte> text)
    {
        var start = ++_at;
        while (_at < _series.Length && _series[_at] != (byte)'"') _at += _series[_at] == (byte)'\\' ? 2 : 1;
        text = default;
        if (_at >= _series.Length) return Fail("a quote is not closed");
        text = _series[start.._at++];
        return true;
    }

    private bool EndsHere()
    {
        _at++;
        SkipBlanks();
        return _at != _series.Length && Fail("text follows the labels");
    }

    private ReadOnlySpan<byte> Word()
    {
        var rest = _series[_at..];
        var length = rest.IndexOfAny(NameEnds);
        if (length < 0) length = rest.Length;
        _at += length;
        return rest[..length];
    }

    private readonly int Next() => _at < _series.Length ? _series[_at] : -1;

    private void SkipBlanks()
    {
        while (_at < _series.Length && _series[_at] is (byte)' ' or (byte)'\t') _at++;
    }

    private bool Fail(string problem)
    {
        Problem = problem;
        return false;
    }
}
