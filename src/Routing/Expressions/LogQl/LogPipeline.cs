using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Runs a query's stages over single lines, and extracts all their fields.</summary>
/// <remarks>Not thread-safe. The results for a line are valid until the next line is run.</remarks>
public sealed class LogPipeline(LogQuery query)
{
    /// <summary>Loki's label for a line that a stage could not process.</summary>
    internal const string ErrorLabel = "__error__";

    internal const string JsonError = "JSONParserErr";
    internal const string LogfmtError = "LogfmtParserErr";
    internal const string SampleError = "SampleExtractionErr";

    private readonly Dictionary<string, string> _labels = new(StringComparer.Ordinal);
    // the label names from the stream and the metadata, before any stage runs
    private readonly HashSet<string> _given = new(StringComparer.Ordinal);
    private readonly TemplateChance _chance = new(new Random(0));
    private byte[]? _formatted;

    /// <summary>Labels after the stages: the stream's, its metadata and the extracted ones.</summary>
    public IReadOnlyDictionary<string, string> Labels => _labels;

    /// <summary>The number that <c>unwrap</c> has read from the line, or NaN if there is none.</summary>
    public double Number { get; internal set; }

    /// <summary>The timestamp of the next line, in nanoseconds since the epoch. Templates can read it.</summary>
    internal long Timestamp { get; set; }

    /// <summary>Returns the line as the stages have rewritten it, or <paramref name="line"/> if no stage has.</summary>
    public ReadOnlySpan<byte> LineOf(ReadOnlySpan<byte> line) => _formatted is null ? line : _formatted;

    /// <param name="metadata">Structured metadata, visible to label filters.</param>
    /// <returns>False when a filter rejects the line.</returns>
    public bool Run(LabelSet stream, IEnumerable<Label> metadata, ReadOnlySpan<byte> line)
    {
        Begin(stream, metadata);
        return RunFrom(0, line);
    }

    /// <summary>Starts a line with the labels that it has before the first stage.</summary>
    internal void Begin(LabelSet stream, IEnumerable<Label> metadata)
    {
        (_formatted, Number) = (null, double.NaN);
        _labels.Clear();
        _given.Clear();
        foreach (var (name, value) in stream.Labels) _labels[name] = value;
        foreach (var (name, value) in metadata) _labels[NameMetadata(stream, name)] = value;
        foreach (var name in _labels.Keys) _given.Add(name);
    }

    /// <summary>Sets a label that <see cref="HintedPipeline"/> computed for the stages that it ran itself.</summary>
    /// <param name="value">Null removes the label.</param>
    internal void SetLabel(string name, string? value)
    {
        if (value is null) _labels.Remove(name);
        else _labels[name] = value;
    }

    internal bool RunFrom(int firstStage, ReadOnlySpan<byte> line)
    {
        for (var i = firstStage; i < query.Stages.Count; i++)
            if (!Run(query.Stages[i], LineOf(line))) return false;
        return true;
    }

    /// <summary>Returns the label name for metadata. As in Loki, it gets the suffix <c>_extracted</c> if the stream has
    /// that label.</summary>
    internal static string NameMetadata(LabelSet stream, string name) =>
        stream.TryGet(name, out _) ? $"{name}_extracted" : name;

    private bool Run(LogStage stage, ReadOnlySpan<byte> line)
    {
        switch (stage)
        {
            case LineFilterStage filter: return filter.Filter.IsMatch(line);
            case LabelFilterStage filter: return filter.Filter.IsMatch(ValueOf);
            case JsonLineStage json: ParseJson(json, line); break;
            case LogfmtLineStage logfmt: ParseLogfmt(logfmt, line); break;
            case UnpackStage: Unpack(line); break;
            case DecolorizeLineStage when TerminalEscapes.MayBeIn(line): Decolorize(line); break;
            case RegexpCaptureStage regexp: Capture(regexp.Pattern, line); break;
            case PatternCaptureStage pattern: Capture(pattern.Pattern, line); break;
            case LineFormatStage format: FormatLine(format, line); break;
            case LabelFormatStage format: FormatLabels(format, line); break;
            case UnwrapStage unwrap: return TryUnwrap(unwrap);
            case LabelListStage list: KeepOrDrop(list); break;
        }

        return true;
    }

    private string ValueOf(string label) => _labels.GetValueOrDefault(label, "");

    /// <summary>Returns the name for an extracted field. As in Loki, it gets the suffix <c>_extracted</c> if the stream
    /// or the metadata has that label.</summary>
    private string NameFor(string name) => _given.Contains(name) ? $"{name}_extracted" : name;

    /// <summary>Adds an extracted field as a label. If two fields have the same name, the first wins.</summary>
    private void Extract(string name, string value)
    {
        if (name.Length > 0) _labels.TryAdd(NameFor(name), value);
    }

    private void ParseJson(JsonLineStage stage, ReadOnlySpan<byte> line)
    {
        if (stage.Wanted.Count == 0 && !LineFields.TryReadJson(line, Extract)) _labels[ErrorLabel] = JsonError;
        foreach (var (name, path) in stage.Paths)
        {
            var lookup = path.Find(line, out var value);
            if (lookup == JsonLookup.Unreadable) _labels[ErrorLabel] = JsonError;
            else if (lookup == JsonLookup.Found || !_labels.ContainsKey(name))
                _labels[NameFor(name)] = LineFields.TextOf(value);
        }
    }

    private void ParseLogfmt(LogfmtLineStage stage, ReadOnlySpan<byte> line)
    {
        foreach (var (name, _) in stage.Wanted)
            if (!_given.Contains(name)) _labels[name] = "";
        var isWhole = LineFields.TryReadLogfmt(line, stage.IsStrict, (key, value) =>
        {
            if (stage.Wanted.Count == 0 && (value.Length > 0 || stage.KeepsEmpty))
                Extract(LineFields.NameOf(key), value);
            foreach (var (name, wanted) in stage.Wanted)
                if (wanted == key || wanted == LineFields.NameOf(key)) _labels[NameFor(name)] = value;
        });
        if (stage.IsStrict && !isWhole) _labels[ErrorLabel] = LogfmtError;
    }

    private void Unpack(ReadOnlySpan<byte> line)
    {
        if (!LineFields.TryUnpack(line, Extract, out var packed)) _labels[ErrorLabel] = JsonError;
        else if (packed is not null) _formatted = Encoding.UTF8.GetBytes(packed);
    }

    private void Decolorize(ReadOnlySpan<byte> line)
    {
        var plain = new byte[line.Length];
        _formatted = plain[..TerminalEscapes.Strip(line, plain)];
    }

    private void Capture(GoRegex pattern, ReadOnlySpan<byte> line)
    {
        Span<int> bounds = new int[pattern.BoundsEach];
        if (!pattern.TryMatch(line, bounds)) return;
        for (var i = 1; i < pattern.GroupNames.Count; i++)
        {
            if (bounds[i * 2] >= 0)
                Extract(pattern.GroupNames[i], Encoding.UTF8.GetString(line[bounds[i * 2]..bounds[i * 2 + 1]]));
        }
    }

    private void Capture(LinePattern pattern, ReadOnlySpan<byte> line)
    {
        Span<int> bounds = new int[pattern.Names.Count * 2];
        var filled = pattern.Match(line, bounds);
        for (var i = 0; i < filled; i++)
            Extract(pattern.Names[i], Encoding.UTF8.GetString(line[bounds[i * 2]..bounds[i * 2 + 1]]));
    }

    private void FormatLine(LineFormatStage stage, ReadOnlySpan<byte> line)
    {
        if (Format(stage.Parts, stage.Template, line) is { } text) _formatted = Encoding.UTF8.GetBytes(text);
    }

    private void FormatLabels(LabelFormatStage stage, ReadOnlySpan<byte> line)
    {
        foreach (var format in stage.Labels)
        {
            var text = format.IsRename
                ? _labels.Remove(format.Parts[1], out var renamed) ? renamed : null
                : Format(format.Parts, format.Template, line);
            if (text is not null) _labels[format.Label] = text;
        }
    }

    /// <returns>Null if the template fails. The line then gets the <c>__error__</c> label.</returns>
    private string? Format(IReadOnlyList<string> parts, GoTemplate? template, ReadOnlySpan<byte> line)
    {
        if (template is null) return string.Concat(parts.Select((part, i) => i % 2 == 0 ? part : ValueOf(part)));
        var (text, written) = (Encoding.UTF8.GetString(line), new ArrayBufferWriter<byte>());
        var surroundings = new TemplateSurroundings(
            Timestamp, TimeZoneInfo.Utc, name => name == FormatFunctions.Line ? text : null, _chance);
        if (template.TryExecute(new FormatData(_labels), surroundings, written, out _))
            return Encoding.UTF8.GetString(written.WrittenSpan);
        _labels[ErrorLabel] = "TemplateFormatErr";
        return null;
    }

    /// <returns>False if the line lacks the label, which excludes the line from the result.</returns>
    private bool TryUnwrap(UnwrapStage stage)
    {
        if (!_labels.Remove(stage.Label, out var text)) return false;
        if (LabelFilterEvaluation.TryRead(text, stage.Unit, out var number)) Number = number;
        else _labels[ErrorLabel] = SampleError;
        return true;
    }

    private void KeepOrDrop(LabelListStage stage)
    {
        foreach (var (name, value) in _labels)
        {
            var isNamed = stage.Names.Contains(name)
                || stage.Matchers.Any(matcher => matcher.Name == name && matcher.IsMatch(value));
            if (stage.IsKeep ? !isNamed && name != ErrorLabel : isNamed) _labels.Remove(name);
        }
    }

    /// <summary>Gives a template the line's labels. A missing label is the empty string.</summary>
    private sealed class FormatData(Dictionary<string, string> labels) : ITemplateData
    {
        public bool TryGet(string name, out object? value)
        {
            value = labels.GetValueOrDefault(name, "");
            return true;
        }

        public SortedDictionary<string, object?> All() =>
            new(labels.ToDictionary(label => label.Key, label => (object?)label.Value), StringComparer.Ordinal);
    }
}
