using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Passes one source's OpenTelemetry export requests to the builders. Requests are normally passed on
/// unchanged, but are split if they are too large or have records for several backends.</summary>
/// <remarks>Runs on the source's loop.</remarks>
internal sealed class TelemetryInlet(Destination destination) : ITelemetryInlet
{
    private LaneBuilder? _builder;
    private RecordLines? _lines; // created for live tails

    /// <exception cref="ChannelClosedException">The destination is stopped. The batch was abandoned.</exception>
    public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
    {
        var isSent = false;
        try
        {
            if (!await destination.AwaitEndpointAsync(batch, cancel) || FindTenant(batch) is not { } tenant)
            {
                isSent = true;
                return;
            }

            await destination.Barrier.PassAsync(batch.Checkpoint, cancel);
            var key = new BuilderKey(new FragmentKey(destination.Id, tenant, 0), ((IBatch)batch).Source);
            await destination.AwaitRoomAsync(batch, key.Lanes, cancel);
            var settings = destination.Settings;
            if (settings.Router is null) await PostAllAsync(batch, batch, key, cancel);
            else await SpreadAsync(batch, key, settings, cancel);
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

    /// <summary>Finds the tenant in a request's metadata. The request is rejected if that tenant is invalid, or is new
    /// and the limit on tenants is reached, because its data would otherwise go to another tenant.</summary>
    /// <returns>Null if the request is rejected. It is then counted as dropped, and its sender gets an error.</returns>
    private string? FindTenant(TelemetryBatch batch)
    {
        var settings = destination.Settings;
        if (settings.Passed?.Of(batch.Metadata) is not [_, ..] tenant) return "";
        var isValid = PassedValue.IsValid(tenant);
        if (isValid && destination.Tenants.TryUse(tenant, settings)) return tenant;
        batch.Metadata!.Refuse(isValid
            ? $"{settings.Passed} already has {destination.Tenants.Count} other values: use one of them"
            : $"{settings.Passed} must have at most {PassedValue.LengthMax} printable ASCII characters");
        destination.Drop(batch, "", DropReason.TenantRefused, batch.Count, batch.Request.Length, hasArrived: false);
        return null;
    }

    /// <summary>Gives each backend its records.</summary>
    private async ValueTask SpreadAsync(
        TelemetryBatch batch, BuilderKey key, DestinationSettings settings, CancellationToken cancel)
    {
        var backends = settings.Endpoints;
        if (backends.Count <= 1)
        {
            var only = backends.Count == 0 ? RecordRouter.NoBackend : backends[0].Name;
            await PostAllAsync(batch, batch, key with { Endpoint = only }, cancel);
            return;
        }

        foreach (var (backend, records) in settings.Router!.Split(batch.Signal, batch.Request))
            using (records) await PostAllAsync(batch, records, key with { Endpoint = backends[backend].Name }, cancel);
    }

    /// <param name="records">The batch itself, or a part of it.</param>
    private async ValueTask PostAllAsync(
        TelemetryBatch batch, TelemetryBatch records, BuilderKey key, CancellationToken cancel)
    {
        if (records.Count == 0) return;
        // Nearly every request fits into one fragment.
        var parts = records.Request.Length > BuilderBehavior.FragmentBytesMax
            ? new ExportSplitter(records, new PartLimits(BuilderBehavior.FragmentBytesMax)) : null;
        do
        {
            var taken = parts?.Take() ?? records;
            if (taken.Count == 0) continue; // metrics without points
            if (taken.Signal == OtlpSignal.Logs && destination.Taps.Open is { } taps)
                Show(taps, taken, key.Fragments.Tenant);
            var part = Encode(taken);
            batch.Checkpoint?.Retain();
            (part.Checkpoint, part.Losses, part.Arrival) = (batch.Checkpoint, batch.Losses, batch.Arrival);
            await PostAsync(part, key, cancel);
        }
        while (parts is { HasRest: true });
    }

    /// <summary>Passes log records to live tails, as lines with the labels that <c>otelcol.exporter.loki</c> would give
    /// them.</summary>
    private void Show(LineTap[] taps, TelemetryBatch batch, string tenant)
    {
        _lines ??= new RecordLines(destination.Labels, RecordText.Raw);
        using var lines = _lines.Convert(batch.Request, batch.Facts.Newest);
        LineTaps.Show(taps, lines, destination.Id, new int[lines.Count], _ => tenant);
    }

    /// <summary>Moves the bytes of a request into a part for a builder.</summary>
    private static EncodedPart Encode(TelemetryBatch records)
    {
        var facts = records.Facts;
        var length = records.Request.Length;
        var fragment = new FragmentFacts(length, facts.Items, length, facts.Oldest, facts.Newest);
        return new EncodedPart(records.Detach(), fragment);
    }

    private async ValueTask PostAsync(EncodedPart part, BuilderKey key, CancellationToken cancel)
    {
        var isPosted = false;
        var tenant = key.Fragments.Tenant;
        if (_builder is null || _builder.Key != key) _builder = destination.BuilderOf(key);
        destination.CountArrived(part, tenant, part.Count, part.BytesUsed);
        try
        {
            var taker = await destination.PostAsync(part, _builder, cancel);
            isPosted = true;
            _builder = taker;
            if (taker is not null) return;
            destination.Drop(part, tenant, DropReason.QueueIsFull, part.Count, part.BytesUsed, hasArrived: true);
            part.Dispose();
        }
        finally
        {
            if (!isPosted)
            {
                part.Losses = null; // avoid counting twice: the whole batch reports its loss
                FanOut.Abandon(part);
            }
        }
    }
}
