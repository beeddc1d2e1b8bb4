using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Expressions.Filters;

/// <summary>A filter term such as <c>name=value</c> or <c>name&gt;=5</c>. It tests the label of that name, else the
/// metadata, else the field of a JSON, logfmt or access log line. A missing field has the empty value. The name
/// <c>service</c> is special: it is tested against the names of the line's service, and not against a field in the
/// line. A name with a leading dot, such as <c>.id</c>, is only the field at the top level of the line.
/// Thread-safe.</summary>
/// <param name="asWord">The whole term as a search word, if a line that contains the term literally should match
/// too.</param>
internal sealed class FieldTerm(string name, FieldCondition condition, bool isNegated, TextPattern? asWord = null)
{
    private const string Service = "service";

    private readonly byte[] _name = Encoding.UTF8.GetBytes(name);
    private readonly string _label = LineFields.NameOf(name);
    private readonly bool _namesRequest = name is "status" or "method" or "path";
    private readonly FieldFinder _finder = new(condition.Accepts);

    public string Name => name;

    private bool IsFromTop => name[0] == '.';

    /// <summary>Decides <c>service=</c> in searches and tails. Null for other terms, and in alert rules.</summary>
    public ServiceTerm? ShownService { get; init; }

    /// <summary>Text that every matching line contains in its metadata or text, unless a label decides the match. Null
    /// if there is no such text.</summary>
    public string? Required =>
        !isNegated && condition.Exact is { Length: > 0 } value && (asWord is null || Ascii.IsValid(value))
            ? ShownService?.Required ?? value : null;

    /// <returns>Whether all lines of the stream match; null when that depends on the line.</returns>
    public bool? Decide(LabelSet stream)
    {
        if (IsFromTop) return null;
        if (ShownService is not null) return isNegated ? !ShownService.Accepts(stream) : ShownService.Accepts(stream);
        var hasLabel = stream.TryGet(_label, out var own);
        var isService = _label is Service or ServiceName.Name;
        var isAccepted = (hasLabel && condition.AcceptsText(own))
            || (isService && condition.AcceptsText(ServiceName.Of(stream)))
            || (name == Service && ServiceName.FindUnit(stream) is { } unit && condition.AcceptsText(unit.Value))
            || (name == Service && ServiceName.FindSwarmService(stream) is { } swarm && condition.AcceptsText(swarm))
            || (name == Service && ServiceName.FindWorkload(stream) is { } workload && condition.AcceptsText(workload))
            || (name == Service && ServiceName.FindFormerWorkload(stream) is { } pod && condition.AcceptsText(pod));
        if (!isAccepted && name == Service && ServiceName.MayMixWorkloads(stream)) return null;
        // If no label decides the term, return null so that each line is tested. A label service_name that does not
        // match must not hide a field named service.name.
        return isAccepted || (_label == name && (hasLabel || isService)) ? isAccepted != isNegated : null;
    }

    /// <summary>Tests one line of a stream for which <see cref="Decide"/> returned null.</summary>
    public bool IsMatch(LabelSet stream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (ShownService is not null) return SelectsPod(stream, PodLabels.GetPod(metadata));
        return (Accepts(metadata, line) || asWord?.IsIn(line) == true) != isNegated;
    }

    /// <returns>False if no line with this pod in its metadata matches.</returns>
    public bool SelectsPod(LabelSet stream, ReadOnlySpan<byte> pod) =>
        ShownService is null || (ShownService.Accepts(stream) ?? ShownService.AcceptsPod(stream, pod)) != isNegated;

    private bool Accepts(ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (name == Service)
        {
            var pod = PodLabels.GetPod(metadata);
            return !pod.IsEmpty
                && (condition.Accepts(PodNames.GetWorkload(pod, out var former)) || condition.Accepts(former));
        }

        for (var pairs = new MetadataReader(metadata); !IsFromTop && pairs.Read();)
            if (IsNamed(pairs.Name)) return condition.Accepts(pairs.Value);
        using var uncoloured = PlainText.StripColours(line);
        if (IsFromTop) return _finder.TestFromTop(uncoloured.Bytes, _name.AsSpan(1)) ?? condition.Accepts([]);
        return TestRequest(uncoloured.Bytes) ?? _finder.Test(uncoloured.Bytes, _name) ?? condition.Accepts([]);
    }

    /// <summary>Tests the status, method or path of an access log line. Ignores key=value pairs in the user name and
    /// inside quotes, because a client chooses those.</summary>
    /// <returns>Null unless the field is status, method or path, and the line is from an access log.</returns>
    private bool? TestRequest(ReadOnlySpan<byte> line)
    {
        if (!_namesRequest) return null;
        var access = AccessLine.ReadCommon(line);
        if (!access.IsFound) return null;
        var isAccepted = name switch
        {
            "status" => condition.Accepts(access.StatusText),
            "method" => condition.Accepts(access.Method),
            _ => condition.Accepts(access.Path) || condition.Accepts(access.Target),
        };
        var request = line.IndexOf("] \""u8);
        var user = Math.Max(line[..request].IndexOf(" - "u8), 0);
        return isAccepted || TestOwnPairs(line[..user]) || TestOwnPairs(line[request..]);
    }

    /// <summary>Tests the pairs that a server's log format adds outside quotes: <c>status=HIT</c>.</summary>
    private bool TestOwnPairs(ReadOnlySpan<byte> text)
    {
        if (text.IndexOf(_name) < 0) return false;
        while (true)
        {
            var quote = text.IndexOf((byte)'"');
            if (quote < 0) return _finder.Test(text, _name) == true;
            var end = Math.Min(RecordReader.FindQuote(text, quote + 1) + 1, text.Length);
            var isValue = text[..quote] is [.. var key, (byte)'='] && key.EndsWith(_name);
            if (_finder.Test(text[..(isValue ? end : quote)], _name) == true) return true;
            text = text[end..];
        }
    }

    /// <summary>Whether a metadata name is this term's field. As in Loki, <c>trace.id</c> and <c>trace_id</c> name the
    /// same metadata.</summary>
    private bool IsNamed(ReadOnlySpan<byte> other)
    {
        if (other.Length != _label.Length) return false;
        for (var i = 0; i < other.Length; i++)
            if ((char.IsAsciiLetterOrDigit((char)other[i]) ? (char)other[i] : '_') != _label[i]) return false;
        return true;
    }
}
