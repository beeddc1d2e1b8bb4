using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary>Converts datagrams to lines. Each line is the decompressed JSON of one message.</summary>
internal sealed class GelfLines(IComponentHost host, Func<GelfSourceOptions> current, GelfMetrics metrics)
{
    /// <summary>Maximum number of cached label sets.</summary>
    private const int LabelsMax = 1000;

    private readonly GelfChunks _chunks = new(host.Time);
    private readonly Dictionary<(string, string, string, int), LabelSet?> _labels = [];
    private GelfSourceOptions _options = current();
    private long _last;

    /// <inheritdoc cref="GelfChunks.HasIncomplete"/>
    public bool HasIncomplete => _chunks.HasIncomplete;

    /// <inheritdoc cref="GelfChunks.TakeLost"/>
    public int TakeIncomplete() => _chunks.TakeLost();

    /// <summary>Call it before each batch, to apply the arguments of a reload.</summary>
    public void Begin()
    {
        var options = current();
        if (!ReferenceEquals(options, _options)) _labels.Clear();
        _options = options;
    }

    /// <param name="arrival">Unix nanoseconds.</param>
    public void Take(ReadOnlySpan<byte> datagram, long arrival, LogBatch batch)
    {
        if (GelfChunks.IsChunk(datagram))
        {
            if (_chunks.Add(datagram) is not { } whole) return;
            datagram = whole;
        }

        if (GelfMessage.Unpack(datagram) is not { } unpacked)
        {
            Refuse("it is corrupt or longer than 1 MiB");
            return;
        }

        // Trim trailing zero bytes too, because senders that also support TCP end their messages with one.
        var json = (TextRepair.RepairJson(unpacked) ?? unpacked).AsSpan().Trim("\0\r\n "u8);
        if (GelfMessage.Read(json) is not { } message) Refuse("it is not a JSON object");
        else if (LabelsOf(message) is not { } labels) metrics.Unwanted(1);
        else batch.Add(TimeOf(message, arrival), labels, json, resume: 0);
    }

    private void Refuse(string reason)
    {
        metrics.Malformed();
        host.Events.Log.Write(LogSeverity.Warn, host.Id, $"dropped an invalid GELF message: {reason}",
            new LogField("listener", _options.Address));
    }

    /// <summary>Returns the message's own timestamp if that is configured, and otherwise its arrival time. Arrival
    /// times are made unique, because Loki drops equal lines with equal timestamps.</summary>
    private long TimeOf(in GelfMessage message, long arrival) =>
        _options.UseIncomingTimestamp && message.Timestamp > 0 ? message.Timestamp
            : _last = ArrivalTime.GetNext(_last, arrival);

    /// <returns>Null if a relabeling rule drops the message.</returns>
    private LabelSet? LabelsOf(in GelfMessage message)
    {
        var key = (message.Host, message.Version, message.Facility, message.Level);
        if (_labels.TryGetValue(key, out var known)) return known;
        _labels.MakeRoom(LabelsMax);
        var labels = _options.RelabelRules.Apply(new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["__gelf_message_host"] = message.Host,
            ["__gelf_message_version"] = message.Version,
            ["__gelf_message_facility"] = message.Facility,
            ["__gelf_message_level"] = message.LevelName,
        });
        var shown = labels is null ? null : host.Labels.Of(
            labels.Where(label => !label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)));
        // Add a job label if no label is left, because Loki rejects a line without labels.
        if (shown is { Count: 0 }) shown = host.Labels.Of([new Label("job", host.Id)]);
        return _labels[key] = shown;
    }
}
