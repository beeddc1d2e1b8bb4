using System.Buffers;
using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>One source's way to the builder for export requests of OpenTelemetry. They are passed on as they are; a
/// large one is cut.</summary>
/// <remarks>Runs on the source's loop.</remarks>
internal sealed class TelemetryInlet(Destination destination) : ITelemetryInlet
{
    private LaneBuilder? _builder;
    private RecordLines? _lines; // while somebody tails
    private string _source = "";

    /// <exception cref="ChannelClosedException">The destination is gone; the batch was given up.</exception>
    public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
    {
        var isSent = false;
        try
        {
            if (!await destination.AwaitEndpointAsync(batch, cancel))
            {
                isSent = true;
                return;
            }

            await destination.Barrier.PassAsync(batch.Checkpoint, cancel);
            if (batch.Signal == OtlpSignal.Logs && destination.Taps.Open is { } taps) Show(taps, batch);
            for (var next = 0; TryTake(batch, ref next) is { } part;) await PostAsync(part, cancel);
            isSent = true;
        }
        finally
        {
            if (isSent) batch.Dispose();
            else FanOut.Abandon(batch);
        }
    }

    public void Dispose()
    {
        _builder = null;
        _lines?.Dispose();
    }

    /// <summary>Shows log records to those who tail, as lines with the labels that
    /// <c>otelcol.exporter.loki</c> gives them.</summary>
    private void Show(LineTap[] taps, TelemetryBatch batch)
    {
        _lines ??= new RecordLines(destination.Labels, RecordText.Raw);
        using var lines = _lines.Convert(batch.Request, batch.Facts.Newest);
        LineTaps.Show(taps, lines, destination.Id, new int[lines.Count], static _ => "");
    }

    /// <summary>Takes from <paramref name="next"/> on as many records as a fragment has room for: nearly always the
    /// whole request.</summary>
    /// <returns>Null when none is left.</returns>
    private static EncodedPart? TryTake(TelemetryBatch batch, ref int next)
    {
        var facts = batch.Facts;
        if (facts.Items == 0) return null;
        var request = batch.Request;
        if (request.Length <= BuilderBehavior.FragmentBytesMax)
        {
            if (next++ > 0) return null;
            var length = request.Length;
            return PartOf(batch, batch.Detach(), length, facts);
        }

        var count = ExportRequestSlice.CountWithin(request, next, BuilderBehavior.FragmentBytesMax);
        if (count == 0) return null;
        var part = ArrayPool<byte>.Shared.Rent(request.Length);
        var written = ExportRequestSlice.Write(request, next, count, part);
        ExportRequest.TryInspect(batch.Signal, part.AsSpan(0, written), out facts, out _);
        next += count;
        return PartOf(batch, part, written, facts);
    }

    private static EncodedPart PartOf(TelemetryBatch batch, byte[] bytes, int length, in ExportFacts facts)
    {
        batch.Checkpoint?.Retain();
        return new EncodedPart(bytes, new FragmentFacts(length, facts.Items, length, facts.Oldest, facts.Newest))
        {
            Checkpoint = batch.Checkpoint, Losses = batch.Losses, Arrival = batch.Arrival,
        };
    }

    private async ValueTask PostAsync(EncodedPart part, CancellationToken cancel)
    {
        var isPosted = false;
        var source = ((IBatch)part).Source;
        if (_builder is null || _source != source)
            _builder = destination.BuilderOf(new BuilderKey(new FragmentKey(destination.Id, "", 0), source));
        _source = source;
        destination.Came(part, "", part.Count, part.BytesUsed);
        try
        {
            var taker = await destination.PostAsync(part, _builder, cancel);
            isPosted = true;
            _builder = taker;
            if (taker is not null) return;
            destination.Drop(part, "", DropReason.QueueIsFull, part.Count, part.BytesUsed, hadCome: true);
            part.Dispose();
        }
        finally
        {
            if (!isPosted)
            {
                part.Losses = null; // its batch counts all that it had
                FanOut.Abandon(part);
            }
        }
    }
}
