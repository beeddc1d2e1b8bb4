using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>How the known series differ from the stored ones.</summary>
internal enum SeriesChange : byte
{
    None,
    Changed,

    /// <summary>The known series have changed, and new series are being rejected at the limit.</summary>
    Contested,
}

/// <summary>Applies <c>series_guard</c> to a group of endpoints that get the same samples, and holds their known series
/// by tenant.</summary>
/// <remarks>Thread-safe. It takes its lock once for each batch and tenant.</remarks>
/// <param name="stored">The series to begin with, by tenant.</param>
/// <param name="changed">Called when <see cref="Change"/> has risen. It must not block.</param>
internal sealed class SeriesLimiter(
    IReadOnlyDictionary<string, ulong[]> stored, SeriesGuardOptions options, Action changed, TimeProvider time)
{
    /// <summary>The most tenants for which the number of values of each label is estimated while they are at the series
    /// limit. The estimates of one tenant use up to 256 KiB.</summary>
    private const int SketchedTenantsMax = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TenantSeries> _tenants =
        stored.ToDictionary(one => one.Key, one => new TenantSeries(one.Value), StringComparer.Ordinal);

    private volatile SeriesGuardOptions _options = options;
    private volatile SeriesChange _change;
    private string _defaultTenant = "";

    public bool Drops => _options.Action == SeriesGuardAction.Drop;

    public SeriesChange Change => _change;

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return _tenants.Count == 0;
        }
    }

    /// <summary>Applies new options. Known series stay admitted, even if they exceed a lowered limit.</summary>
    /// <param name="defaultTenant">The tenant that the endpoints use for series without one; empty if they use
    /// different tenants.</param>
    public void Configure(SeriesGuardOptions next, string defaultTenant)
    {
        lock (_gate)
        {
            if (next.SeriesMax > _options.SeriesMax)
                foreach (var tenant in _tenants.Values) tenant.Growth = null;
            _options = next;
            if (defaultTenant != _defaultTenant) ChangeDefaultTenant(defaultTenant);
        }
    }

    /// <summary>Sets the verdict of each sample.</summary>
    /// <param name="selection">The samples to decide on; must not be empty.</param>
    public void Decide(SeriesAdmission source, in SeriesSelection selection)
    {
        lock (_gate)
        {
            var id = source.Tenant == _defaultTenant ? "" : source.Tenant;
            if (!_tenants.TryGetValue(id, out var tenant)) _tenants[id] = tenant = new TenantSeries([]);
            var before = tenant.Known.Count;
            var isRefusing = source.Decide(selection, tenant.Known, _options.SeriesMax) > 0;
            tenant.HasSamples = true;
            tenant.IsUnsaved |= tenant.Known.Count > before;
            if (isRefusing || tenant.Growth is not null) NoteGrowth(tenant, selection, isRefusing);
            var change = !tenant.IsUnsaved ? SeriesChange.None
                : isRefusing ? SeriesChange.Contested : SeriesChange.Changed;
            if (change <= _change) return;
            _change = change;
        }

        changed();
    }

    /// <summary>Ages all series by one minute, and removes those that have expired.</summary>
    /// <param name="isBlocked">Whether sources are under backpressure. The series of a tenant without samples then do
    /// not age.</param>
    public void Age(bool isBlocked)
    {
        lock (_gate)
        {
            var now = time.GetElapsedTime(0);
            foreach (var (id, tenant) in _tenants)
            {
                var before = tenant.Known.Count;
                if (tenant.HasSamples || !isBlocked) tenant.Known.Age();
                tenant.HasSamples = false;
                if (tenant.Known.Count < before && _change == SeriesChange.None) _change = SeriesChange.Changed;
                tenant.Growth?.Decay();
                if (tenant.Growth?.IsOver(now) ?? false) tenant.Growth = null;
                if (tenant.Known.Count == 0 && tenant.Growth is null) _tenants.Remove(id);
            }
        }
    }

    /// <summary>Copies the known series by tenant, and resets <see cref="Change"/>.</summary>
    public Dictionary<string, ulong[]> TakeSnapshot()
    {
        lock (_gate)
        {
            _change = SeriesChange.None;
            foreach (var tenant in _tenants.Values) tenant.IsUnsaved = false;
            return _tenants.ToDictionary(one => one.Key, one => one.Value.Known.ToArray(), StringComparer.Ordinal);
        }
    }

    /// <returns>One fault for each tenant that recently had series rejected.</returns>
    public List<Fault> FindFaults()
    {
        lock (_gate)
        {
            var now = time.GetElapsedTime(0);
            var kind = Drops ? DestinationFaults.SeriesDropped : DestinationFaults.TooManySeries;
            return
            [
                .. from tenant in _tenants
                   let growth = tenant.Value.Growth
                   where growth is not null && growth.IsShown(now)
                   orderby growth.CountsLabels descending
                   select growth.CreateFault(kind).With("limit", _options.SeriesMax)
                       .With("tenant", tenant.Key.Length > 0 ? tenant.Key : _defaultTenant),
            ];
        }
    }

    /// <summary>Changes the default tenant. The series of the default tenant are kept under "", whether they name that
    /// tenant or name none. Only the series that name none move to the new default tenant. The two kinds cannot be
    /// distinguished, so the old and the new default tenant both keep all of these series.</summary>
    private void ChangeDefaultTenant(string next)
    {
        var unnamed = _tenants.GetValueOrDefault("")?.Known.ToArray() ?? [];
        if (_defaultTenant.Length > 0 && unnamed.Length > 0) _tenants[_defaultTenant] = new TenantSeries(unnamed);
        if (next.Length > 0 && _tenants.Remove(next, out var named))
            _tenants[""] = new TenantSeries([.. unnamed, .. named.Known.ToArray()]);
        if (_tenants.Count > 0 && _change == SeriesChange.None) _change = SeriesChange.Changed;
        _defaultTenant = next;
    }

    private void NoteGrowth(TenantSeries tenant, in SeriesSelection selection, bool isRefusing)
    {
        var now = time.GetElapsedTime(0);
        var growth = tenant.Growth ??= new SeriesGrowth(
            _tenants.Values.Count(one => one.Growth is { CountsLabels: true }) < SketchedTenantsMax);
        if (isRefusing) growth.AddRefused(selection, now);
        if (growth.IsShown(now)) growth.AddLabels(selection);
    }

    private sealed class TenantSeries
    {
        public TenantSeries(ulong[] hashes)
        {
            Known = new SeriesSet(hashes.Length);
            foreach (var hash in hashes) Known.Add(hash);
        }

        public SeriesSet Known { get; }

        /// <summary>Finds the cause of recent rejections; null unless series were recently rejected.</summary>
        public SeriesGrowth? Growth { get; set; }

        /// <summary>Whether the tenant had samples in the current minute.</summary>
        public bool HasSamples { get; set; }

        public bool IsUnsaved { get; set; }
    }
}
