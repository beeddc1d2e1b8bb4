using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>The result of parsing one resource. It is valid until the resource, a referenced Secret, or the component's
/// arguments change.</summary>
internal sealed class MonitorReading
{
    private readonly MonitorObject _resource;
    private readonly MonitorOptions _options;
    private readonly WatchPool _pool;
    private readonly Dictionary<DataWatch, KnownData?> _named;
    private readonly List<Fault> _faults;

    public MonitorReading(MonitorObject resource, MonitorOptions options, WatchPool pool)
    {
        var reader = new MonitorReader(resource, options, pool);
        (_resource, _options, _pool) = (resource, options, pool);
        (_named, Files, _faults) = (reader.Credentials.Named, reader.Credentials.Files, reader.Ignored);
        try
        {
            List<JobPlan> plans = [.. options.Kind.ReadJobs(reader)];
            IsWaiting = _named.ContainsValue(null);
            if (_named.Values.All(known => known?.Values is not null)) Plans = plans;
        }
        catch (ComponentException mistake)
        {
            _faults.Insert(0, MonitorHealth.CreateInvalid(mistake.Message));
        }

        _faults.AddRange(_named.Values.Select(known => known?.Fault).OfType<Fault>());
    }

    /// <summary>The resource's jobs. Empty if the resource is invalid, or a referenced value is unavailable.</summary>
    public IReadOnlyList<JobPlan> Plans { get; } = [];

    /// <summary>Whether the first response for a referenced Secret or ConfigMap is still pending.</summary>
    public bool IsWaiting { get; }

    /// <inheritdoc cref="CredentialReader.Files"/>
    public IReadOnlyList<string> Files { get; }

    /// <summary>The watches that must run for this resource.</summary>
    public IEnumerable<IWatch> Watches => Sources.SelectMany(source => source.Watches).Concat(_named.Keys);

    public IEnumerable<Fault> Faults => _faults.Concat(Sources.Select(one => one.Fault).OfType<Fault>());

    private IEnumerable<ITargetSource> Sources => Plans.SelectMany(plan => plan.Sources).Distinct();

    public bool HoldsFor(MonitorObject resource, MonitorOptions options, WatchPool pool) =>
        ReferenceEquals(resource, _resource) && ReferenceEquals(options, _options) && pool == _pool
        && _named.All(one => ReferenceEquals(one.Key.Known, one.Value));
}
