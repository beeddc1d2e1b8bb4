using System.Buffers;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Computes and caches the final labels and builders of one source's samples, for endpoints that get the same
/// samples.</summary>
internal sealed class ViewRoutes(
    Destination destination, DestinationSettings settings, EndpointView view, string source)
{
    private const int RoutesMax = 2_000_000;
    private const int Dropped = -1;
    private const int Elsewhere = -2; // the series belongs to another view

    private readonly LabelSetTable<Route> _routes = new();
    private readonly int _routesMax = destination.Room.Fit(RoutesMax, MemoryCosts.CachedSeries).Value;
    private readonly TimeSpan _ageMax = AgeMaxOf(settings, view);
    private readonly SeriesFilter? _filter = settings.SeriesLimiters.TryGetValue(view.Endpoint, out var limiter)
        ? new SeriesFilter(destination, limiter, view.Endpoint) : null;

    // With routes, the metrics of each builder. An endpoint gets no metadata of metrics that its route excludes.
    private readonly Dictionary<BuilderKey, MetricNames> _metrics = [];
    private int _tenantsVersion;

    // The final labels and the builder index of each sample of the current batch. The arrays are rented, because each
    // scrape target has its own instance of this class.
    private LabelSet[] _series = [];
    private int[] _targets = [];

    public RouteSet RouteSet { get; init; } = RouteSet.None;

    /// <inheritdoc cref="EndpointView.IsCopy"/>
    public bool IsCopy => view.IsCopy;

    /// <summary>One builder for each tenant, choice of endpoints and partition of the source. A target is an index in
    /// this list.</summary>
    public List<LaneBuilder> Builders { get; } = [];

    /// <summary>Gives each sample of the batch its final labels and its target, until <see cref="EndBatch"/>.</summary>
    public void Assign(SampleBatch batch)
    {
        _series = ArrayPool<LabelSet>.Shared.Rent(batch.Count);
        _targets = ArrayPool<int>.Shared.Rent(batch.Count);
        if (destination.Tenants.Version is var version && version != _tenantsVersion)
        {
            RemoveRetired();
            _tenantsVersion = version;
        }

        EvictEnded();
        var (unwanted, histograms, refused, old) = (0, 0, 0, 0);
        // Drop samples that are already too old here, because lane writers drop only whole fragments.
        var keptFrom = _ageMax > TimeSpan.Zero
            ? (destination.Time.GetUtcNow() - _ageMax).ToUnixTimeMilliseconds() : long.MinValue;
        var samples = batch.Samples;
        var hasOwnRoute = !RouteSet.IsEmpty && view.Endpoint.Length > 0;
        for (var i = 0; i < samples.Length; i++)
        {
            ref readonly var sample = ref samples[i];
            if (hasOwnRoute && Find(sample.Labels).Target == Elsewhere)
            {
                _targets[i] = Dropped;
                if (SampleNumber.IsStale(sample.Value)) _routes.NoteEnded();
                continue;
            }

            if ((sample.IsHistogram && !view.View.HasHistograms) || (sample.IsExemplar && !view.View.HasExemplars))
            {
                _targets[i] = Dropped;
                if (sample.IsHistogram) histograms++;
                continue;
            }

            if (sample.Timestamp < keptFrom)
            {
                _targets[i] = Dropped;
                if (!sample.IsExemplar) old++;
                continue;
            }

            var route = Find(sample.Labels);
            (_series[i], _targets[i]) = (route.Series, route.Target);
            if (route.Target == Dropped) unwanted++;
            if (route.IsTenantRefused) refused++;
            if (SampleNumber.IsStale(sample.Value)) _routes.NoteEnded();
        }

        _filter?.Apply(batch, _series, _targets);
        if (refused > 0) destination.TenantsRefused(refused);
        destination.Drop(batch, "", DropReason.DroppedSeries, unwanted, 0, hasArrived: false, view.Endpoint);
        destination.Drop(batch, "", DropReason.NativeHistogram, histograms, 0, hasArrived: false, view.Endpoint);
        destination.Drop(batch, "", DropReason.TooOld, old, 0, hasArrived: false, view.Endpoint);
    }

    public void EndBatch()
    {
        ArrayPool<LabelSet>.Shared.Return(_series, clearArray: true);
        ArrayPool<int>.Shared.Return(_targets);
        _series = [];
        _targets = [];
    }

    /// <summary>The result of the last <see cref="Assign"/>, for observers of series.</summary>
    public SentSamples Describe(SampleBatch batch) => new(
        destination.Id, view.Endpoint, settings, batch, _series, _targets, Builders.ConvertAll(one => one.Tenant));

    /// <summary>Clears the cached routes.</summary>
    public void Forget()
    {
        destination.SampleMetrics.Series.Add(-(long)_routes.Count);
        _routes.Clear();
        _metrics.Clear();
    }

    /// <summary>Encodes the next part of one target's samples. Each part retains the batch's checkpoint. Returns null
    /// when no sample is left.</summary>
    public EncodedPart? TryEncode(SampleBatch batch, int target, ref int next)
    {
        var samples = new SampleSelection(batch, _series, _targets, target);
        var countMax = settings.EntriesMax;
        if (SampleEncoder.TryEncode(samples, view.View.HasExemplars, countMax, ref next) is not { } part) return null;
        var metadata = _filter is null ? batch.Metadata : _filter.GetMetadata(batch);
        if (view.View.MetadataInterval is { } interval && !metadata.IsEmpty)
        {
            var builder = Builders[target];
            var names = RouteSet.IsEmpty ? null : _metrics.GetValueOrDefault(builder.Key) ?? new MetricNames();
            builder.Metadata.AddTo(part, metadata, interval, names);
        }

        batch.Checkpoint?.Retain();
        part.Checkpoint = batch.Checkpoint;
        part.Losses = batch.Losses;
        part.Arrival = batch.Arrival;
        return part;
    }

    /// <summary>The age beyond which none of the view's endpoints wants a sample; zero if there is no limit.</summary>
    private static TimeSpan AgeMaxOf(DestinationSettings settings, EndpointView view)
    {
        var ages = settings.Endpoints.Where(endpoint => view.Endpoint.Length == 0 || endpoint.Name == view.Endpoint)
            .Select(endpoint => endpoint.AgeMax).DefaultIfEmpty().ToList();
        return ages.Contains(TimeSpan.Zero) ? TimeSpan.Zero : ages.Max();
    }

    /// <summary>Removes the retired builders. The others stay in the list, because a change of the settings has to seal
    /// them.</summary>
    private void RemoveRetired()
    {
        Forget(); // cached routes hold indexes into Builders, which change
        Builders.RemoveAll(builder => builder.IsRetired);
        _filter?.SetTargets(Builders.Select(builder => builder.Tenant));
    }

    private void EvictEnded()
    {
        var evicted = _routes.EvictUnused(destination.Time);
        if (evicted > 0) destination.SampleMetrics.Series.Add(-(long)evicted);
        // The names of metrics are only collected for new routes, so they cannot be evicted on their own.
        if (_routes.IsMostlyEnded || (evicted > 0 && _metrics.Count > 0)) Forget();
    }

    private Route Find(LabelSet labels) => _routes.TryGet(labels, out var route) ? route : Add(labels);

    private void AddMetric(BuilderKey builder, string name)
    {
        if (!_metrics.TryGetValue(builder, out var names)) _metrics[builder] = names = new MetricNames();
        names.Add(name);
    }

    private Route Add(LabelSet labels)
    {
        destination.SampleMetrics.Series.Add(1L - _routes.MakeRoom(_routesMax));
        var route = RouteOf(labels);
        _routes.Add(labels, route);
        return route;
    }

    private Route RouteOf(LabelSet labels)
    {
        var sets = destination.Labels;
        var merged = FinalLabels.Merge(labels, settings.ExternalLabels, sets);
        // Remove only the tenant label. Other labels with "__" must stay, such as __name__ and Mimir's __replica__.
        var unchanged = sets.Without(merged, FinalLabels.TenantLabel);
        var visible = view.View.Rules.Apply(unchanged, sets);

        // A host's own rules are not those of the writers' endpoints. Their routes see the labels that the host stores,
        // so that a backlog which is checked later gets the same endpoints.
        var isInFleet = destination.FollowsFleet(settings);
        var choice = RouteSet.Choose(isInFleet ? visible ?? unchanged : unchanged);
        if (!view.Includes(choice)) return new Route(labels, Elsewhere, IsTenantRefused: false);
        if (choice is not null && view.Endpoint.Length > 0) choice = RouteSet.GetChoice(view.Endpoint);

        var admission = destination.Tenants.Admit(FinalLabels.GetTenant(merged, settings.TenantChoice), settings);
        if (visible is not { Count: > 0 }) return new Route(labels, Dropped, admission.IsRefused);
        var fragments = new FragmentKey(destination.Id, admission.Tenant, settings.GetPartition(visible));
        var builder = destination.BuilderOf(new BuilderKey(fragments, source, view.Endpoint)
        {
            IsSurplus = admission.IsSurplus,
            Choice = choice,
            KeepsEndpoints = view.Endpoint.Length > 0 || (view.View.Rules.Count > 0 && !isInFleet),
        });
        if (choice is not null && labels.TryGet(SeriesLabels.Name, out var name)) AddMetric(builder.Key, name);
        var target = Builders.IndexOf(builder);
        if (target < 0)
        {
            target = Builders.Count;
            Builders.Add(builder);
            _filter?.AddTarget(admission.Tenant);
        }

        return new Route(visible, target, admission.IsRefused);
    }

    /// <param name="IsTenantRefused">Whether the series' own tenant was rejected, because the destination has too many
    /// tenants.</param>
    private readonly record struct Route(LabelSet Series, int Target, bool IsTenantRefused);
}
