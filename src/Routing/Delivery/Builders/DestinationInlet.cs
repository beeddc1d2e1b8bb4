using System.Buffers;
using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Passes one source's lines to the builders. It adds external labels, and splits each batch by tenant,
/// endpoints, partition and side lane.</summary>
/// <remarks>Runs on the source's loop. The route of each label set is computed once and cached.</remarks>
internal sealed class DestinationInlet(Destination destination) : ILogsInlet
{
    private const int RoutesMax = 10_000;

    /// <summary>The name of the structured metadata that records an entry's original tenant, if the entry is stored
    /// under <see cref="TenantChoice.Overflow"/>.</summary>
    private const string RefusedTenantName = "tenant_id";

    private readonly LabelSetCache<StreamRoute> _routes = new(RoutesMax);
    private readonly List<StreamRoute> _streams = []; // the streams of the current batch
    private readonly List<LaneBuilder> _targets = [];
    private Dictionary<LaneBuilder, int>? _places; // the index in _targets of each builder but the first
    private DestinationSettings? _settings;
    private RouteSet _routeSet = RouteSet.None;
    private RouteSet? _sealedFor; // the builders of all other routes have been sealed
    private string _source = "";
    private CardinalityGuard? _guard;
    private int _layout;
    private int _guardVersion;
    private int _tenantsVersion;
    private int _lastShared = -1;
    private Metric? _changed;
    private int _changedCount;
    private int[] _targetOf = [];

    public bool HoldsLines => false;

    /// <exception cref="ChannelClosedException">The destination is stopped. The batch was abandoned.</exception>
    public async ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        var isSent = false;
        try
        {
            var hasEndpoint = await destination.AwaitEndpointAsync(batch, cancel);
            if (!hasEndpoint)
            {
                batch.Dispose();
                isSent = true;
                return;
            }

            await destination.Barrier.PassAsync(batch.Checkpoint, cancel);
            AssignStreams(batch);
            await ChooseBuildersAsync(batch, cancel);
            AssignTargets(batch.Count);
            foreach (var target in _targets) await destination.AwaitRoomAsync(batch, target.Key.Lanes, cancel);
            if (destination.Taps.Open is { } taps)
                LineTaps.Show(
                    taps, batch, destination.Id, _targetOf, i => destination.Settings.TenantOf(_targets[i].Tenant));
            if (destination.Taps.Counting is { IsActive: true } counting)
            {
                string[] tenants = [.. _targets.Select(target => destination.Settings.TenantOf(target.Tenant))];
                counting.Count(batch, destination.Id, _targetOf, tenants);
            }

            if (_targets.Count == 0)
            {
                batch.Dispose();
            }
            else if (_targets.Count == 1)
            {
                await PostAsync(batch, _targets[0], cancel);
            }
            else
            {
                await PostPartsAsync(batch, cancel);
            }

            isSent = true;
        }
        finally
        {
            if (!isSent) FanOut.Abandon(batch);
            foreach (var stream in _streams) stream.EndBatch();
            _streams.Clear();
            // Return the array, so that thousands of idle files do not each keep one.
            ArrayPool<int>.Shared.Return(_targetOf);
            _targetOf = [];
        }
    }

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;

    public void Dispose()
    {
        _routes.Clear();
        _targets.Clear();
        _places = null;
    }

    /// <summary>Gives each entry its final labels, and stores the index of its stream in <see cref="_targetOf"/>.
    /// <see cref="AssignTargets"/> later replaces that with the index of the stream's builder.</summary>
    private void AssignStreams(LogBatch batch)
    {
        InvalidateStaleRoutes(((IBatch)batch).Source);
        _targets.Clear();
        _places?.Clear();
        StreamRoute? route = null;
        _targetOf = ArrayPool<int>.Shared.Rent(batch.Count);
        var refused = 0;
        var entries = batch.Entries;
        for (var i = 0; i < entries.Length; i++)
        {
            ref var entry = ref entries[i];
            var before = route;
            route = _routes.Find(entry.Labels) ?? _routes.Add(entry.Labels, CreateRoute(entry.Labels));
            if (route.Changed is not null) NoteChanged(route.Changed);
            if (route.Metadata.Length > 0)
                AddMetadata(batch, ref entry, route.Metadata, ReferenceEquals(route, before));
            if (route.IsTenantRefused) refused++;
            if (!ReferenceEquals(entry.Labels, route.Labels)) entry.Labels = route.Labels;
            if (route.Place < 0)
            {
                route.Place = _streams.Count;
                route.WrittenAt = entry.Timestamp;
                _streams.Add(route);
            }

            route.Bytes += entry.LineLength;
            _targetOf[i] = route.Place;
        }

        CountChanged();
        if (refused > 0) destination.TenantsRefused(refused);
    }

    private async ValueTask ChooseBuildersAsync(LogBatch batch, CancellationToken cancel)
    {
        var settings = _settings!;
        if (_layout != settings.Layout) await destination.SealOtherLayoutsAsync(settings.Layout, cancel);
        _layout = settings.Layout;
        if (_sealedFor != _routeSet) await destination.SealOtherRoutesAsync(_routeSet, cancel);
        _sealedFor = _routeSet;
        var clock = UnixNanoseconds.Of(destination.Time.GetUtcNow());
        var hasOldLines = batch.Checkpoint?.HasOldLines == true;
        if (!hasOldLines) ObserveClocks(clock);
        if (destination.SideLanes is not { } sideLanes) return;

        var mayWait = settings.BlockOnOverflow && batch.Losses is null;
        var now = sideLanes.Now;
        var oldBefore = hasOldLines ? long.MaxValue : SideLanes.GetOldBefore(clock, now);
        foreach (var stream in _streams) stream.Count(sideLanes, now, oldBefore);
        foreach (var stream in _streams) await stream.ChooseBuilderAsync(destination, mayWait, cancel);
    }

    private void ObserveClocks(long clock)
    {
        foreach (var stream in _streams)
        {
            var lag = clock - stream.WrittenAt;
            if (lag >= LateClocks.LagMin && destination.LateClocks.Observe(_source, stream.Labels, lag, clock))
                stream.WrittenAt = clock;
        }
    }

    private void AssignTargets(int entries)
    {
        foreach (var stream in _streams) stream.Target = GetOrAddTarget(stream.Builder);
        if (_streams.Count == 1) return; // the stream's index and its target are both 0
        foreach (ref var target in _targetOf.AsSpan(0, entries)) target = _streams[target].Target;
    }

    /// <summary>Clears the cached routes if anything from which they were computed has changed.</summary>
    private void InvalidateStaleRoutes(string source)
    {
        var guard = destination.Guard;
        var guardVersion = guard?.Version ?? 0;
        var tenantsVersion = destination.Tenants.Version;
        var settings = destination.Settings;
        var routeSet = destination.GetRoutes(settings);
        var hasSameSettings = ReferenceEquals(_settings, settings) && _routeSet == routeSet;
        var hasSameGuard = ReferenceEquals(_guard, guard) && guardVersion == _guardVersion;
        if (hasSameSettings && hasSameGuard && tenantsVersion == _tenantsVersion && source == _source) return;

        _source = source;
        _settings = settings;
        _routeSet = routeSet;
        _guard = guard;
        _guardVersion = guardVersion;
        _tenantsVersion = tenantsVersion;
        _routes.Clear();
    }

    private void NoteChanged(Metric changed)
    {
        if (!ReferenceEquals(_changed, changed)) CountChanged();
        _changed = changed;
        _changedCount++;
    }

    /// <summary>Adds demoted labels to an entry as structured metadata. They are appended last, so that they override
    /// metadata with the same name, as the labels did.</summary>
    private void AddMetadata(LogBatch batch, ref Entry entry, byte[] metadata, bool isSameRoute)
    {
        if (!isSameRoute) _lastShared = -1;
        if (entry.MetadataLength == 0)
        {
            // Entries of one stream share the bytes.
            if (_lastShared < 0) _lastShared = batch.Append(metadata);
            entry.MetadataStart = _lastShared;
            entry.MetadataLength = metadata.Length;
            return;
        }

        batch.Reserve(entry.MetadataLength + metadata.Length);
        entry.MetadataStart = batch.Append(batch.Metadata(entry));
        batch.Append(metadata);
        entry.MetadataLength += metadata.Length;
    }

    private void CountChanged()
    {
        if (_changedCount > 0) _changed!.Add((long)_changedCount);
        _changedCount = 0;
    }

    private int GetOrAddTarget(LaneBuilder builder)
    {
        // There is one target for each tenant, partition and side lane in the batch, so usually just one.
        if (_targets.Count > 0)
        {
            if (ReferenceEquals(_targets[0], builder)) return 0;
            _places ??= [];
            var isNew = _places.TryAdd(builder, _targets.Count);
            if (!isNew) return _places[builder];
        }

        _targets.Add(builder);
        return _targets.Count - 1;
    }

    private StreamRoute CreateRoute(LabelSet labels)
    {
        var settings = _settings!;
        var final = FinalLabels.Of(labels, settings.ExternalLabels, settings.TenantChoice, destination.Labels);
        var visible = final.GetStream(_source, destination.Labels);
        var admission = destination.Tenants.Admit(final.Tenant, settings);
        var tenant = admission.Tenant;
        byte[] original = tenant == final.Tenant ? [] : PushRequestWriter.MetadataOf(RefusedTenantName, final.Tenant);
        var guarded = _guard?.Apply(visible, tenant, destination.Labels) ?? new GuardedStream(visible, []);
        var changed = ReferenceEquals(guarded.Labels, visible) ? null
            : destination.Changed(tenant, _guard!.Options.Action);
        destination.Taps.Sources.Add(_source, guarded.Labels);
        var fragments = new FragmentKey(destination.Id, tenant, settings.GetPartition(guarded.Labels));
        var builder = destination.BuilderOf(
            new BuilderKey(fragments, _source) { IsSurplus = admission.IsSurplus, Choice = _routeSet.Choose(visible) });
        return new StreamRoute(guarded.Labels, builder)
        {
            Metadata = [.. guarded.Metadata, .. original], Changed = changed, IsTenantRefused = admission.IsRefused,
        };
    }

    private async ValueTask PostPartsAsync(LogBatch batch, CancellationToken cancel)
    {
        var targets = _targets.ToArray();
        var parts = new BatchParts(batch, _targetOf, targets.Length);
        batch.Checkpoint?.ReserveNotes(targets.Length);
        LogBatch? unsent = null;
        try
        {
            while (parts.TryTake(out var target, out unsent)) await PostAsync(unsent, targets[target], cancel);
        }
        finally
        {
            if (unsent is not null) FanOut.Abandon(unsent);
            while (parts.TryTake(out _, out unsent)) FanOut.Abandon(unsent);
        }
    }

    private async ValueTask PostAsync(LogBatch batch, LaneBuilder builder, CancellationToken cancel)
    {
        var bytes = 0L;
        foreach (ref var entry in batch.Entries) bytes += entry.LineLength;
        destination.CountArrived(batch, builder.Tenant, batch.Count, bytes);
        if (!destination.IsShedding(builder.Key.Lanes))
        {
            // A small batch is appended on the source's loop, without a message to the builder.
            var isAppended = builder.TryAppend(batch);
            if (isAppended) return;
        }

        var acceptedBy = await destination.PostAsync(batch, builder, cancel);
        if (ReferenceEquals(acceptedBy, builder)) return;
        if (acceptedBy is null)
        {
            destination.Drop(batch, builder.Tenant, DropReason.QueueIsFull, batch.Count, bytes, hasArrived: true);
            batch.Dispose();
            return;
        }

        // The cached builder had been retired as idle, so compute the routes again.
        _routes.Clear();
    }
}
