using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Passes one source's samples to the builders. It adds external labels, applies the endpoints' relabeling
/// rules, and encodes the samples.</summary>
/// <remarks>Runs on the source's loop. The route of each label set is computed once and cached.</remarks>
internal sealed class SamplesInlet(Destination destination) : ISamplesInlet
{
    private DestinationSettings? _settings;
    private RouteSet _routes = RouteSet.None;
    private string _source = "";
    private ViewRoutes[] _views = [];

    /// <exception cref="ChannelClosedException">The destination is stopped. The batch was abandoned.</exception>
    public async ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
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
            await FollowAsync(((IBatch)batch).Source, cancel);
            foreach (var view in _views)
            {
                if (view.IsCopy) batch.Arrival = LedgerOutcome.Copied;
                await SendAsync(batch, view, cancel);
            }

            Count(batch);
            isSent = true;
        }
        finally
        {
            foreach (var view in _views) view.EndBatch();
            if (isSent) batch.Dispose();
            else FanOut.Abandon(batch);
        }
    }

    public void Dispose()
    {
        foreach (var view in _views) view.Forget();
        _views = [];
    }

    private void Count(SampleBatch batch)
    {
        var newest = 0L;
        foreach (ref readonly var sample in batch.Samples) newest = Math.Max(newest, sample.Timestamp);
        destination.SampleMetrics.Came.Add((long)batch.Count);
        if (newest > 0) destination.SampleMetrics.Newest.Set(newest / 1e3);
    }

    /// <summary>Applies changed settings. Builders of the old settings seal first, so that the samples of a
    /// series stay in order.</summary>
    private async ValueTask FollowAsync(string source, CancellationToken cancel)
    {
        var settings = destination.Settings;
        var routes = destination.GetRoutes(settings);
        if (ReferenceEquals(_settings, settings) && _routes == routes && source == _source) return;
        foreach (var view in _views)
            foreach (var builder in view.Builders) await builder.SealAsync(cancel);
        await destination.SealOtherLayoutsAsync(settings.Layout, cancel);
        await destination.SealOtherRoutesAsync(routes, cancel);
        foreach (var view in _views) view.Forget();
        _views =
        [
            .. EndpointView.List(settings)
                .Select(view => new ViewRoutes(destination, settings, view, source) { RouteSet = routes }),
        ];
        _routes = routes;
        (_settings, _source) = (settings, source);
    }

    private async ValueTask SendAsync(SampleBatch batch, ViewRoutes view, CancellationToken cancel)
    {
        view.Assign(batch);
        if (destination.SeriesTaps.IsObserving) destination.SeriesTaps.Offer(view.Describe(batch));
        foreach (var builder in view.Builders) await destination.AwaitRoomAsync(batch, builder.Key.Lanes, cancel);
        for (var target = 0; target < view.Builders.Count; target++)
        {
            for (var next = 0; view.TryEncode(batch, target, ref next) is { } part;)
                await PostAsync(part, view, target, cancel);
        }
    }

    private async ValueTask PostAsync(EncodedPart part, ViewRoutes view, int target, CancellationToken cancel)
    {
        var isPosted = false;
        var tenant = view.Builders[target].Tenant;
        destination.CountArrived(part, tenant, part.Count, part.BytesUsed);
        try
        {
            var taker = await destination.PostAsync(part, view.Builders[target], cancel);
            isPosted = true;
            if (taker is not null) view.Builders[target] = taker;
            else
            {
                destination.Drop(
                    part, tenant, DropReason.QueueIsFull, part.Count, part.BytesUsed, hasArrived: true);
                part.Dispose();
            }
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
