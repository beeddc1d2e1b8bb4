using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Caches the labels and the JSON that all lines of one resource share.</summary>
internal sealed class RecordResource
{
    private readonly byte[] _wire;
    private readonly LabelSets _sets;
    private readonly Dictionary<string, string> _labels;
    private readonly LabelSet?[] _byLevel = new LabelSet?[SeverityLevel.Max + 1];

    public RecordResource(ReadOnlySpan<byte> wire, LabelSets sets)
    {
        (_wire, _sets) = (wire.ToArray(), sets);
        Message = new OtlpMessage(_wire);
        var attributes = OtlpValue.ReadMap(Message, 1);
        _labels = LabelsOf(attributes);
        HasHints = attributes.Keys.Any(key => key.StartsWith(HintedLines.Prefix, StringComparison.Ordinal));
        Json = attributes.Count > 0 ? Encoding.UTF8.GetBytes(OtlpValueJson.Write(RecordText.Sorted(attributes))) : [];
    }

    public OtlpMessage Message { get; }

    /// <summary>Whether the resource has <c>loki.*</c> hint attributes, which affect how lines are built.</summary>
    public bool HasHints { get; }

    /// <summary>The resource's attributes as a JSON object, sorted by name. Empty if it has no attributes.</summary>
    public byte[] Json { get; }

    public static Dictionary<string, string> LabelsOf(Dictionary<string, object?> attributes)
    {
        var labels = ResourceTarget.LabelsOf(attributes);
        labels["exporter"] = "OTLP";
        return labels;
    }

    public bool IsOf(ReadOnlySpan<byte> wire) => wire.SequenceEqual(_wire);

    /// <summary>Returns the labels for the resource's records with this severity.</summary>
    public LabelSet LabelsOf(long severity)
    {
        var level = SeverityLevel.Of(severity);
        ref var known = ref _byLevel[level is null ? 0 : severity];
        if (known is not null) return known;
        var labels = new Dictionary<string, string>(_labels, StringComparer.Ordinal);
        if (level is not null) labels[HintedLines.Level] = level;
        return known = _sets.Of(labels);
    }
}
