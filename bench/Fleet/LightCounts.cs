using System.Diagnostics;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Bench.Fleet;

/// <summary>The alert counts of a <see cref="LightHost"/>. Five rules match between any two reports.</summary>
internal sealed class LightCounts
{
    private CounterList _counters = new();
    private CountOrder _order = new();
    private long _sentAt;

    public string Evaluator { get; private set; } = "";

    public long Reports { get; private set; }

    public bool IsDue => Evaluator.Length > 0
        && (_order.AsksReport || Stopwatch.GetElapsedTime(_sentAt).TotalMilliseconds >= 0.99 * _order.GapMs);

    public void Follow(NodeMessage message)
    {
        if (AlertControl.Parser.ParseFrom(message.AlertControl).Order is { } order)
            (_order, _counters, Evaluator) = (order, order.Counters ?? _counters, message.From);
    }

    public ByteString CreateReport(string destination)
    {
        _sentAt = Stopwatch.GetTimestamp();
        var series = _counters.Specs.Shuffle().Take(5).Select(spec => new CountSeries
        {
            Counter = spec.Id, Destination = destination, Example = new string('x', FedFile.LineBytes),
            Buckets = { 0 }, Lines = { 1 }, Values = { 1 },
        });
        return new CountReport { Id = (ulong)++Reports, Digest = _counters.Digest, Series = { series } }.ToByteString();
    }
}
