using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts a log record to an entry, following its hints: <c>loki.*</c> attributes that choose the labels and
/// the format of the line.</summary>
/// <param name="format">The line format for records without a format hint.</param>
internal sealed class HintedLines(LabelSets sets, string format)
{
    /// <summary>The prefix of all hint attributes.</summary>
    public const string Prefix = "loki.";

    public const string Level = "level";

    private const string AttributeHint = "loki.attribute.labels";
    private const string ResourceHint = "loki.resource.labels";
    private const string TenantHint = "loki.tenant";
    private const string FormatHint = "loki.format";

    private static readonly string[] Hints = [AttributeHint, ResourceHint, TenantHint, FormatHint];

    /// <param name="now">The time for a record without a timestamp, in nanoseconds since the Unix epoch.</param>
    public void Add(LogBatch batch, ReadRecord log, long now)
    {
        var labels = RecordResource.LabelsOf(log.Resource);
        var levelHint = AddLevel(log);
        var ownFormat = (log.Resource.GetValueOrDefault(FormatHint) ?? log.Attributes.GetValueOrDefault(FormatHint))
            as string;
        var used = new List<(Dictionary<string, object?> Owner, string Name)>();
        Promote(log.Resource.GetValueOrDefault(ResourceHint), log.Resource);
        Promote(log.Attributes.GetValueOrDefault(ResourceHint), log.Resource);
        Promote(log.Attributes.GetValueOrDefault(AttributeHint), log.Attributes);
        if (levelHint) Promote(Level, log.Attributes);
        if (log.Resource.TryGetValue(TenantHint, out var tenant)) Promote(tenant, log.Resource);
        else Promote(log.Attributes.GetValueOrDefault(TenantHint), log.Attributes);
        foreach (var (owner, name) in used) owner.Remove(name);
        foreach (var hint in Hints)
        {
            log.Resource.Remove(hint);
            log.Attributes.Remove(hint);
        }

        var time = log.Time != 0 ? log.Time : log.ObservedTime != 0 ? log.ObservedTime : now;
        batch.Add(time, sets.Of(labels), Encoding.UTF8.GetBytes(RecordText.Write(log, ownFormat ?? format)), 0);

        void Promote(object? hint, Dictionary<string, object?> attributes)
        {
            foreach (var name in NamesIn(hint))
            {
                if (Find(attributes, name) is not { } value) continue;
                labels[LabelName.Of(name)] = OttlText.Of(value);
                used.Add((attributes, name));
            }
        }
    }

    /// <summary>Adds the severity as the attribute <c>level</c>, unless the record has that attribute. Returns false if
    /// the record has no severity.</summary>
    private bool AddLevel(ReadRecord log)
    {
        // Use the severity text as a fallback only in the raw format (for searches and tails), whose lines would
        // otherwise lose it. The exporter ignores that text, as Alloy's does.
        var level = SeverityLevel.Of(log.SeverityNumber) ?? (format == RecordText.Raw ? log.SeverityText : "");
        if (level.Length == 0) return false;
        log.Attributes.TryAdd(Level, level);
        return true;
    }

    private static IEnumerable<string> NamesIn(object? hint) => hint switch
    {
        string names => names.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        List<object?> names => names.Select(OttlText.Of),
        _ => [],
    };

    /// <summary>Finds an attribute by name. A dotted name such as <c>a.b.c</c> may refer to a value in nested
    /// maps.</summary>
    private static object? Find(Dictionary<string, object?> attributes, string name)
    {
        if (attributes.TryGetValue(name, out var value)) return value;
        for (var dot = name.IndexOf('.'); dot > 0; dot = name.IndexOf('.', dot + 1))
        {
            if (attributes.GetValueOrDefault(name[..dot]) is Dictionary<string, object?> inner
                && Find(inner, name[(dot + 1)..]) is { } found) return found;
        }

        return null;
    }
}

/// <summary>A log record with its resource and scope, decoded into objects.</summary>
internal sealed class ReadRecord(OtlpMessage record, OtlpMessage resource, OtlpMessage scope)
{
    private readonly OtlpMessage _log = record;

    public long Time => (long)_log.Number(1);

    public long SeverityNumber => (long)_log.Number(2);

    public string SeverityText => _log.Text(3);

    public object? Body { get; } = OtlpValue.Read(record.Message(5));

    public Dictionary<string, object?> Attributes { get; } = OtlpValue.ReadMap(record, 6);

    public uint Flags => (uint)_log.Number(8);

    public string TraceId => System.Convert.ToHexStringLower(_log.Bytes(9).Span);

    public string SpanId => System.Convert.ToHexStringLower(_log.Bytes(10).Span);

    public long ObservedTime => (long)_log.Number(11);

    public Dictionary<string, object?> Resource { get; } = OtlpValue.ReadMap(resource, 1);

    public string ScopeName { get; } = scope.Text(1);

    public string ScopeVersion { get; } = scope.Text(2);
}
