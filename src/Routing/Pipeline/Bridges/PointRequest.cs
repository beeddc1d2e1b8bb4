using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Builds one OTLP request, and puts each point under its resource, scope and metric.</summary>
internal sealed class PointRequest(ScrapeResources resources)
{
    private const int Cumulative = 2;

    private readonly Dictionary<ResourceKey, OtlpMessage> _resources = [];
    private readonly Dictionary<ScopeKey, OtlpMessage> _scopes = [];
    private readonly Dictionary<(OtlpMessage Scope, string Name, PointKind Kind), OtlpMessage> _metrics = [];

    /// <summary>An <c>ExportMetricsServiceRequest</c>.</summary>
    public OtlpMessage Message { get; } = new();

    /// <summary>The encoded size of the points that were added so far.</summary>
    public int Bytes { get; private set; }

    /// <param name="point">A point whose values are set. This method adds its time and attributes.</param>
    public void Add(PointKey key, OtlpMessage point)
    {
        point.SetFixed64(3, (ulong)(key.Timestamp * UnixNanoseconds.PerMillisecond));
        var attributes = OttlField.PointAttributesField((int)key.Kind);
        foreach (var (name, value) in key.Labels.Labels)
        {
            if (key.IsShared(name) && ScrapeResources.IsPointLabel(name))
                point.Add(attributes, OtlpValue.Pair(name, value));
        }

        Bytes += point.Settle(out _);
        GetOrAddMetric(key).Add(1, point);
    }

    /// <returns>The message that holds the points of the metric.</returns>
    private OtlpMessage GetOrAddMetric(PointKey key)
    {
        var family = key.Family;
        var scope = GetOrAddScope(resources.GetScope(key.Labels));
        if (_metrics.TryGetValue((scope, family.Name, key.Kind), out var points)) return points;

        var metric = scope.Add(2);
        metric.SetText(1, family.Name);
        if (family.Help.Length > 0) metric.SetText(2, family.Help);
        if (family.Unit.Length > 0) metric.SetText(3, MetricNaming.ToOtlpUnit(family.Unit));
        points = metric.Add((int)key.Kind);
        if (key.Kind is not (PointKind.Gauge or PointKind.Summary)) points.SetVarint(2, Cumulative);
        if (family.Type == MetricType.Counter) points.SetVarint(3, 1);
        metric.Add(12, OtlpValue.Pair("prometheus.type", family.Type.ToString().ToLowerInvariant()));
        _metrics.Add((scope, family.Name, key.Kind), points);
        return points;
    }

    private OtlpMessage GetOrAddScope(ScopeKey key)
    {
        if (_scopes.TryGetValue(key, out var scope)) return scope;
        if (!_resources.TryGetValue(key.Resource, out var resource))
        {
            resource = resources.Create(key.Resource);
            _resources.Add(key.Resource, resource);
            Message.Add(1, resource);
        }

        scope = resources.Create(key);
        _scopes.Add(key, scope);
        resource.Add(2, scope);
        return scope;
    }
}
