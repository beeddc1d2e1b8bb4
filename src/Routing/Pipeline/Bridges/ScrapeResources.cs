using System.Net;
using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;

namespace Weir.Routing.Pipeline.Bridges;

internal readonly record struct ResourceKey(string Job, string Instance);

internal readonly record struct ScopeKey(ResourceKey Resource, string Name, string Version, string SchemaUrl);

/// <summary>The OTLP resources and scopes of one scrape, from its target, its labels and its info series.</summary>
/// <param name="origin">Null if the samples were not scraped.</param>
internal sealed class ScrapeResources(ScrapeOrigin? origin)
{
    private const string Job = "job";
    private const string Instance = "instance";
    private const string ScopeName = "otel_scope_name";
    private const string ScopeVersion = "otel_scope_version";
    private const string ScopeSchemaUrl = "otel_scope_schema_url";

    private readonly Dictionary<ResourceKey, List<Sample>> _targetInfos = [];
    private readonly Dictionary<ScopeKey, List<Sample>> _scopeInfos = [];

    /// <summary>Whether the label is neither part of the resource or the scope, nor internal to the scrape.</summary>
    public static bool IsPointLabel(string name) => !IsIdentifying(name)
        && name is not (ScopeName or ScopeVersion or ScopeSchemaUrl or "__scheme__" or "__metrics_path__");

    /// <summary>Returns the <c>job</c> and <c>instance</c> of a series. A missing label is taken from the scrape
    /// target, because a Pushgateway or <c>/federate</c> can omit it with <c>honor_labels</c>.</summary>
    /// <returns>Null if neither the series nor its target has both labels.</returns>
    public ResourceKey? FindResource(LabelSet series)
    {
        var job = GetOwnOrTargets(series, Job);
        var instance = GetOwnOrTargets(series, Instance);
        return job.Length > 0 && instance.Length > 0 ? new ResourceKey(job, instance) : null;
    }

    /// <param name="series">A series for which <see cref="FindResource"/> does not return null.</param>
    public ScopeKey GetScope(LabelSet series) => new(
        FindResource(series)!.Value, Get(series, ScopeName), Get(series, ScopeVersion), Get(series, ScopeSchemaUrl));

    /// <returns>False if the sample does not describe a resource or a scope.</returns>
    public bool TryAddInfo(string name, in Sample sample)
    {
        if (name == "target_info") Add(_targetInfos, GetScope(sample.Labels).Resource, sample);
        else if (name == "otel_scope_info") Add(_scopeInfos, GetScope(sample.Labels), sample);
        else return false;
        return true;
    }

    /// <returns>A <c>ResourceMetrics</c> without scopes.</returns>
    public OtlpMessage Create(ResourceKey key)
    {
        var group = new OtlpMessage();
        var attributes = new OtlpAttributes(group.Add(1), 1);
        attributes.Set("service.name", key.Job);
        attributes.Set("service.instance.id", key.Instance);
        var (host, port) = SplitHostAndPort(key.Instance);
        if (!IsLocal(host)) attributes.Set("server.address", host);
        if (port.Length > 0) attributes.Set("server.port", port);
        if (origin is not null) attributes.Set("url.scheme", origin.Scheme);
        if (origin?.Attributes is { } discovered)
            foreach (var (name, value) in discovered.Labels) attributes.Set(name, value);
        AddInfos(attributes, _targetInfos.GetValueOrDefault(key), name => !IsIdentifying(name));
        return group;
    }

    /// <returns>A <c>ScopeMetrics</c> without metrics.</returns>
    public OtlpMessage Create(ScopeKey key)
    {
        var group = new OtlpMessage();
        var scope = group.Add(1);
        if (key.Name.Length > 0) scope.SetText(1, key.Name);
        if (key.Version.Length > 0) scope.SetText(2, key.Version);
        if (key.SchemaUrl.Length > 0) group.SetText(3, key.SchemaUrl);
        AddInfos(new OtlpAttributes(scope, 3), _scopeInfos.GetValueOrDefault(key), IsPointLabel);
        return group;
    }

    private static bool IsIdentifying(string name) => name is SeriesLabels.Name or Job or Instance;

    private static string Get(LabelSet labels, string name) => labels.TryGet(name, out var value) ? value : "";

    private static void Add<TKey>(Dictionary<TKey, List<Sample>> infos, TKey key, in Sample sample)
        where TKey : notnull =>
        (CollectionsMarshal.GetValueRefOrAddDefault(infos, key, out _) ??= []).Add(sample);

    /// <summary>Copies the labels of info series, such as <c>target_info</c>, to the attributes. Stale markers are
    /// ignored unless all of the info samples are stale. In that case their labels are used, so that the last points of
    /// a target have the same resource as its earlier ones.</summary>
    private static void AddInfos(OtlpAttributes attributes, List<Sample>? infos, Predicate<string> isAttribute)
    {
        if (infos is null) return;
        var live = infos.FindAll(info => !SampleNumber.IsStale(info.Value));
        foreach (var info in live.Count > 0 ? live : infos)
        {
            foreach (var (name, value) in info.Labels.Labels)
                if (isAttribute(name)) attributes.Set(name, value);
        }
    }

    /// <summary>Splits an address as Go's <c>net.SplitHostPort</c> does. If the address cannot be split, all of it is
    /// returned as the host.</summary>
    private static (string Host, string Port) SplitHostAndPort(string instance)
    {
        var colon = instance.LastIndexOf(':');
        if (colon < 0) return (instance, "");
        var host = instance[..colon];
        var port = instance[(colon + 1)..];
        if (host is ['[', .., ']']) return (host[1..^1], port);
        return host.AsSpan().ContainsAny(":[]") ? (instance, "") : (host, port);
    }

    private static bool IsLocal(string host)
    {
        if (host is "" or "localhost") return true;
        // Require a colon or three dots, because .NET also parses "0" and "127.1" as IP addresses, and Go does not.
        var isAddress = host.Contains(':') || host.AsSpan().Count('.') == 3;
        return isAddress && IPAddress.TryParse(host, out var address)
            && (IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
    }

    private string GetOwnOrTargets(LabelSet series, string name) =>
        Get(series.TryGet(name, out _) || origin is null ? series : origin.Labels, name);
}
