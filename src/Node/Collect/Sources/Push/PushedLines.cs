using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Parses one request into batches. A malformed request is rejected as a whole, but a stream with invalid
/// labels is rejected on its own.</summary>
/// <param name="tenant">The tenant, or "" if the request has none.</param>
internal sealed class PushedLines(IComponentHost host, ApiSourceOptions options, string tenant, PushShare share)
{
    /// <summary>The highest field number of a <c>PushRequest</c>, which has the fields <c>streams</c> and
    /// <c>format</c>.</summary>
    private const int LastField = 2;

    private readonly ReceivedLines _lines = new(host, tenant, share);
    private RefusedStreams? _refused;
    private bool _isRefused;

    public PushedBatches Batches => _lines.Batches with { Refused = _refused, HasUnknownFields = HasUnknownFields };

    public bool HasUnknownFields { get; set; }

    /// <param name="request">A <c>PushRequest</c>.</param>
    /// <exception cref="PushException">The request is malformed. None of its lines are kept.</exception>
    public void Read(ReadOnlySpan<byte> request)
    {
        LabelSet? labels = null;
        var reader = new PushRequestReader(request);
        while (true)
        {
            switch (reader.Read())
            {
                case PushToken.Stream:
                    labels = LabelsOf(reader.Labels);
                    break;
                case PushToken.Entry when _isRefused:
                    _refused!.Lines++;
                    break;
                case PushToken.Entry when labels is null:
                    _lines.Unwanted++;
                    break;
                case PushToken.Entry:
                    Add(ref reader, labels);
                    break;
                case PushToken.Fault:
                    _lines.Discard();
                    throw new PushException($"{reader.Fault} at byte {reader.Offset} of the push request");
                default:
                    HasUnknownFields = UnknownFields.AreIn(request, LastField);
                    return;
            }
        }
    }

    /// <param name="text">Newline-separated lines, which get only the configured labels.</param>
    public void ReadRaw(ReadOnlySpan<byte> text)
    {
        var labels = _lines.LabelsOf(options.Labels);
        while (!text.IsEmpty)
        {
            var end = text.IndexOf((byte)'\n');
            var line = (end < 0 ? text : text[..end]).TrimEnd((byte)'\r');
            text = end < 0 ? default : text[(end + 1)..];
            if (!line.IsEmpty) _lines.Add(_lines.NextTime(), labels, line);
        }
    }

    public void Discard() => _lines.Discard();

    private void Add(ref PushRequestReader reader, LabelSet labels)
    {
        _lines.Add(options.UseIncomingTimestamp ? reader.Timestamp : _lines.NextTime(), labels, reader.Line);
        var metadata = reader.Metadata;
        while (metadata.Read()) _lines.AddMetadata(metadata.Name, metadata.Value);
    }

    /// <returns>Null if the stream is rejected, or a relabeling rule drops it.</returns>
    private LabelSet? LabelsOf(ReadOnlySpan<byte> text)
    {
        var parsed = new List<Label>();
        _isRefused = !LabelText.TryParse(text, parsed, out var fault);
        if (_isRefused)
        {
            _refused ??= new RefusedStreams(PushDecoder.RefusalOf(text, fault));
            return null;
        }

        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in parsed) labels[name] = value;
        foreach (var (name, value) in options.Labels) labels[name] = value;
        return options.RelabelRules.Apply(labels) is { } kept ? _lines.LabelsOf(kept) : null;
    }
}
