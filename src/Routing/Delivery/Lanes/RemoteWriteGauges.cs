using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The gauges of remote write that sum up several lanes. They are read when metrics are collected.</summary>
internal sealed class RemoteWriteGauges(MetricRegistry metrics)
{
    private HashSet<SeriesKey> _pendingShown = [];
    private HashSet<SeriesKey> _sentShown = [];

    // The gauges are created on first use, so that a node without samples does not export them.
    private MetricFamily Pending => PushFamilies.CreatePendingSamples(metrics);

    private MetricFamily NewestSent => PushFamilies.CreateNewestSent(metrics);

    public void Collect(IEnumerable<LaneStatus> all)
    {
        var lanes = all.Where(lane => FragmentKinds.Of(lane.Lane.Destination) == FragmentKind.RemoteWrite).ToList();
        CollectPending(lanes);
        CollectNewestSent(lanes);
    }

    /// <summary>Returns the metric labels of a lane, matching those of its other metrics. A lane that does not push has
    /// no URL, and uses its endpoint's name.</summary>
    private static SeriesKey GetKey(LaneStatus lane) =>
        lane.NewestSent?.Series.LabelValues is [var component, var url, var tenant]
            ? new SeriesKey(component, url, tenant)
            : new SeriesKey(lane.Lane.Destination, lane.Lane.ShownEndpoint, lane.Lane.Tenant);

    /// <summary>Returns the newest sent timestamp of the backlogged endpoint or tenant that is furthest behind. Idle
    /// ones are ignored, because their old timestamp is not a delay.</summary>
    private static double FindProgress(IEnumerable<LaneStatus> lanes)
    {
        var senders = lanes.GroupBy(lane => (lane.Lane.Endpoint, lane.Lane.Tenant)).ToList();
        var waiting = senders.FindAll(sender => sender.Any(lane => lane.OldestAge > TimeSpan.Zero));
        return waiting.Count > 0 ? waiting.Min(FindNewest) : senders.Max(FindNewest);

        static double FindNewest(IEnumerable<LaneStatus> sender) => sender.Max(lane => lane.NewestSent!.Seconds);
    }

    private void CollectPending(List<LaneStatus> lanes)
    {
        var shown = new HashSet<SeriesKey>();
        foreach (var parts in lanes.Where(lane => lane.BacklogEntries is not null).GroupBy(GetKey))
        {
            shown.Add(parts.Key);
            Pending.With(parts.Key.Values).Set(parts.Sum(lane => lane.BacklogEntries!.Value));
        }

        foreach (var gone in _pendingShown.Except(shown)) Pending.Remove(gone.Values);
        _pendingShown = shown;
    }

    /// <summary>Sets the gauges of the newest sent timestamp, and adds one without a tenant for each URL. Alloy's
    /// queries for the delay find no match for a series with a tenant.</summary>
    private void CollectNewestSent(List<LaneStatus> lanes)
    {
        var shown = new HashSet<SeriesKey>();
        var pushing = lanes.FindAll(lane => lane.NewestSent is not null);
        foreach (var ofSeries in pushing.GroupBy(GetKey))
            NewestSent.With(ofSeries.Key.Values).Set(FindProgress(ofSeries));
        foreach (var ofUrl in pushing.GroupBy(lane => GetKey(lane) with { Tenant = "" }))
        {
            if (ofUrl.Any(lane => GetKey(lane) == ofUrl.Key))
            {
                // A lane without a tenant already sets this series, so do not add or remove it here.
                _sentShown.Remove(ofUrl.Key);
                continue;
            }

            shown.Add(ofUrl.Key);
            NewestSent.With(ofUrl.Key.Values).Set(FindProgress(ofUrl));
        }

        foreach (var gone in _sentShown.Except(shown)) NewestSent.Remove(gone.Values);
        _sentShown = shown;
    }

    private readonly record struct SeriesKey(string Component, string Url, string Tenant)
    {
        public string[] Values => [Component, Url, Tenant];
    }
}
