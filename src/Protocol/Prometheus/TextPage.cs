using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Weir.Protocol.Prometheus;

/// <summary>Parses a scrape response in the Prometheus or OpenMetrics text format, and passes its samples to a
/// sink.</summary>
internal ref struct TextPage(ReadOnlySpan<byte> page, bool isOpenMetrics, in PageOptions options, PageScratch scratch)
{
    /// <summary>The maximum number of bytes of a malformed line that an error message quotes.</summary>
    private const int ShownMax = 60;

    private static readonly SearchValues<byte> NameEnds = SearchValues.Create(" \t{\n"u8);
    private static readonly SearchValues<byte> WordEnds = SearchValues.Create(" \t\n"u8);

    private readonly ReadOnlySpan<byte> _page = page;
    private readonly PageOptions _options = options;
    private int _at;
    private string _problem = "";
    private MetricType _type;
    private MetricType _typeAbove;
    private ReadOnlySpan<byte> _family;
    private ReadOnlySpan<byte> _unit;
    private ReadOnlySpan<byte> _help;
    private bool _isTold = true; // whether the sink has received the current family's metadata

    private static ReadOnlySpan<byte> Blanks => " \t"u8;

    /// <returns>An error message, or "" on success.</returns>
    public string Read(ISampleSink sink)
    {
        while (_at < _page.Length)
        {
            if (_page[_at] is (byte)'\n' or (byte)' ' or (byte)'\t')
            {
                _at++;
                continue;
            }

            var start = _at;
            if (_page[_at] == (byte)'#')
            {
                var line = Line();
                _at += line.Length;
                if (isOpenMetrics && line.SequenceEqual("# EOF"u8)) return _at >= _page.Length - 1 ? ""
                    : Problem(_at, "text follows # EOF");
                Note(line);
                continue;
            }

            if (!_isTold) Tell(sink);
            if (!TryReadSample(sink.Expected, out var sample)) return Problem(start, _problem);
            if (!sink.Add(sample)) return "";
        }

        return isOpenMetrics ? "the response is truncated: it ends without # EOF" : "";
    }

    private bool TryReadSample(ReadOnlySpan<byte> expected, out ExposedSample sample)
    {
        sample = default;
        var start = _at;
        if (!TrySkip(expected) && !TrySkipSeries()) return false;
        var series = _page[start.._at];
        if (!SampleNumber.TryParse(Word(), out var value)) return Fail("it has no value after its name and labels");
        var (timestamp, hasTimestamp) = (_options.Now, false);
        scratch.Wire.Clear();
        var next = Next();
        if (next is not ('\n' or '#'))
        {
            if (!TryReadTimestamp(Word(), out timestamp)) return Fail("its timestamp is not a number");
            hasTimestamp = _options.HonorsTimestamps;
            if (!hasTimestamp) timestamp = _options.Now;
            next = Next();
        }

        if (next == '#' && isOpenMetrics && !TryReadExemplar(timestamp)) return Fail("its exemplar is malformed");
        if (Next() != '\n') return Fail("text follows the sample");
        var isOfFamily = (series[0] == (byte)'{' ? SeriesReader.NameOf(series) : series).StartsWith(_family);
        sample = new ExposedSample
        {
            Series = series,
            Value = double.IsNaN(value) ? SampleNumber.NotANumber : value,
            Timestamp = timestamp,
            HasTimestamp = hasTimestamp,
            Wire = scratch.Wire.Written,
            Type = isOfFamily ? _type : MetricType.Unknown,
            TypeAbove = _typeAbove,
            Unit = isOfFamily ? _unit : default,
        };
        return true;
    }

    /// <summary>Skips the expected series if the input continues with exactly that series.</summary>
    private bool TrySkip(ReadOnlySpan<byte> series)
    {
        var rest = _page[_at..];
        // The series must be followed by one space and then its value. Otherwise more labels could follow, and make it
        // a different series.
        if (series.IsEmpty || rest.Length < series.Length + 2 || !rest.StartsWith(series)
            || rest[series.Length] != (byte)' ' || rest[series.Length + 1] is (byte)' ' or (byte)'\t' or (byte)'{')
            return false;
        _at += series.Length;
        return true;
    }

    /// <summary>Skips the name and labels of a sample. Quoted label values may contain any character.</summary>
    private bool TrySkipSeries()
    {
        var rest = _page[_at..];
        var end = rest.IndexOfAny(NameEnds);
        if (end < 0) return Fail("the response ends mid-line");
        var open = end;
        while (open < rest.Length && rest[open] is (byte)' ' or (byte)'\t') open++;
        if (open < rest.Length && rest[open] == (byte)'{')
        {
            end = EndOfLabels(rest, open + 1);
            if (end < 0) return Fail("its labels are not closed");
        }

        _at += end;
        return end > 0;
    }

    /// <returns>The offset after the closing brace, or -1 if there is none.</returns>
    private static int EndOfLabels(ReadOnlySpan<byte> text, int at)
    {
        while (true)
        {
            var step = text[at..].IndexOfAny((byte)'"', (byte)'}');
            if (step < 0) return -1;
            at += step + 1;
            if (text[at - 1] == (byte)'}') return at;
            at = EndOfQuote(text, at);
            if (at < 0) return -1;
        }
    }

    /// <returns>The offset after the closing quote, or -1 if there is none.</returns>
    private static int EndOfQuote(ReadOnlySpan<byte> text, int at)
    {
        while (at < text.Length)
        {
            var step = text[at..].IndexOfAny((byte)'"', (byte)'\\');
            if (step < 0) break;
            at += step + 1;
            if (text[at - 1] == (byte)'"') return at;
            at++; // skip the escaped character
        }

        return -1;
    }

    /// <summary>Parses a timestamp into milliseconds. The Prometheus format has milliseconds, and OpenMetrics has
    /// fractional seconds.</summary>
    private readonly bool TryReadTimestamp(ReadOnlySpan<byte> word, out long timestamp)
    {
        timestamp = 0;
        if (!SampleNumber.TryParse(word, out var number)) return false;
        if (isOpenMetrics) number *= 1000; // the cast below truncates, as Prometheus does
        if (!(Math.Abs(number) < long.MaxValue / 2.0)) return false;
        timestamp = (long)number;
        return true;
    }

    /// <summary>Reads an exemplar after the sample, such as <c># {trace_id="x"} 0.67 1520879607.789</c>.</summary>
    private bool TryReadExemplar(long timestamp)
    {
        _at++;
        var open = Next();
        var start = _at;
        if (open != '{') return false;
        var end = EndOfLabels(_page[_at..], 1);
        if (end < 0) return false;
        _at += end;
        scratch.Message.Clear();
        var labels = new SeriesReader(_page[start.._at]);
        while (labels.TryRead())
        {
            // Reject an exemplar with invalid UTF-8, which would get the whole push rejected.
            if (labels.IsNameAlone || !Utf8.IsValid(labels.Name) || !Utf8.IsValid(labels.Value)) return false;
            WireLabels.Add(scratch, labels.Name, labels.Value);
        }

        if (labels.Problem.Length > 0 || !SampleNumber.TryParse(Word(), out var value)) return false;
        if (Next() != '\n' && !TryReadTimestamp(Word(), out timestamp)) return false;
        scratch.Message.Double(2, value);
        scratch.Message.Number(3, (ulong)timestamp);
        scratch.Wire.Bytes(3, scratch.Message.Written);
        return true;
    }

    /// <summary>Reads a TYPE, HELP or UNIT comment about a metric family. Other comments are ignored.</summary>
    private void Note(ReadOnlySpan<byte> line)
    {
        var rest = line[1..].TrimStart(Blanks);
        if (rest.Length == line.Length - 1 || rest.IndexOfAny(Blanks) != "TYPE".Length) return;
        // Only OpenMetrics has units. In the text format, Prometheus reads "# UNIT" as an ordinary comment.
        var isUnit = isOpenMetrics && rest.StartsWith("UNIT"u8);
        if (!rest.StartsWith("TYPE"u8) && !rest.StartsWith("HELP"u8) && !isUnit) return;
        var keyword = rest[0];
        rest = rest["TYPE".Length..].TrimStart(Blanks);
        var isQuoted = rest.StartsWith((byte)'"');
        var end = isQuoted ? EndOfQuote(rest, 1) : rest.IndexOfAny(Blanks);
        if (end < 0 || end == rest.Length) return;
        var name = isQuoted ? rest[1..(end - 1)] : rest[..end];
        if (!name.SequenceEqual(_family))
        {
            _type = MetricType.Unknown;
            _unit = _help = default;
            _family = name;
        }

        var word = rest[end..].Trim(Blanks);
        if (keyword == (byte)'U') _unit = word;
        else if (keyword == (byte)'H') _help = word.IsEmpty ? word : rest[(end + 1)..];
        else _type = _typeAbove = TypeOf(word);
        _isTold = false;
    }

    private void Tell(ISampleSink sink)
    {
        MetricMetadata.Send(
            sink, scratch, _family, _type, _help, _unit,
            isOpenMetrics ? ExpositionFormat.OpenMetrics : ExpositionFormat.Text);
        _isTold = true;
    }

    private static MetricType TypeOf(ReadOnlySpan<byte> word)
    {
        if (word.SequenceEqual("counter"u8)) return MetricType.Counter;
        if (word.SequenceEqual("gauge"u8)) return MetricType.Gauge;
        if (word.SequenceEqual("histogram"u8)) return MetricType.Histogram;
        if (word.SequenceEqual("summary"u8)) return MetricType.Summary;
        if (word.SequenceEqual("gaugehistogram"u8)) return MetricType.GaugeHistogram;
        if (word.SequenceEqual("info"u8)) return MetricType.Info;
        return word.SequenceEqual("stateset"u8) ? MetricType.StateSet : MetricType.Unknown;
    }

    /// <summary>Skips blanks and returns the next character. At the end of the input, returns a line feed.</summary>
    private int Next()
    {
        while (_at < _page.Length && _page[_at] is (byte)' ' or (byte)'\t') _at++;
        return _at < _page.Length ? _page[_at] : '\n';
    }

    private ReadOnlySpan<byte> Word()
    {
        _ = Next();
        var rest = _page[_at..];
        var length = rest.IndexOfAny(WordEnds);
        if (length < 0) length = rest.Length;
        _at += length;
        return rest[..length];
    }

    private readonly ReadOnlySpan<byte> Line()
    {
        var rest = _page[_at..];
        var length = rest.IndexOf((byte)'\n');
        return length < 0 ? rest : rest[..length];
    }

    private bool Fail(string problem)
    {
        _problem = problem;
        return false;
    }

    private readonly string Problem(int at, string problem)
    {
        var line = _page[at..];
        var end = line.IndexOf((byte)'\n');
        if (end >= 0) line = line[..end];
        var shown = Encoding.UTF8.GetString(line.Length > ShownMax ? line[..ShownMax] : line);
        return $"line {_page[..at].Count((byte)'\n') + 1} is not a sample ({problem}): {shown}";
    }
}
