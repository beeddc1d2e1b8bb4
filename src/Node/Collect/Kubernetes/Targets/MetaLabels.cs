using System.Globalization;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>The labels of one target, with the names that Prometheus gives them. The <c>Set</c> methods leave out empty
/// values, but an object's own labels and annotations are added even if they are empty.</summary>
internal sealed class MetaLabels
{
    private const string Prefix = "__meta_kubernetes_";

    private readonly Dictionary<string, string> _labels;

    public MetaLabels() => _labels = new Dictionary<string, string>(StringComparer.Ordinal);

    private MetaLabels(MetaLabels common) => _labels = new(common._labels, StringComparer.Ordinal);

    public IReadOnlyDictionary<string, string> Labels => _labels;

    /// <summary>Copies the labels, to build another target of the same object.</summary>
    public MetaLabels Copy() => new(this);

    /// <param name="name">The label's name without the prefix <c>__meta_kubernetes_</c>.</param>
    public MetaLabels Set(string name, string? value)
    {
        if (!string.IsNullOrEmpty(value)) _labels[Prefix + name] = value;
        return this;
    }

    public MetaLabels Set(string name, bool? value) =>
        value is { } known ? Set(name, known ? "true" : "false") : this;

    public MetaLabels Set(string name, int? value) => Set(name, value?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Sets a label without the Kubernetes prefix, such as <c>instance</c>.</summary>
    public MetaLabels SetPlain(string name, string value)
    {
        _labels[name] = value;
        return this;
    }

    /// <param name="port">If null, the address has no port, and the scrape configuration must add one.</param>
    public MetaLabels SetAddress(string host, int? port)
    {
        if (port is null) return SetPlain("__address__", host);
        var name = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return SetPlain("__address__", string.Create(CultureInfo.InvariantCulture, $"{name}:{port}"));
    }

    /// <summary>Adds the namespace, name, labels and annotations of an object.</summary>
    /// <param name="kind">The part of the label names that identifies the object, such as <c>pod</c> in
    /// <c>pod_label_app</c>.</param>
    public MetaLabels SetObject(string kind, ObjectMetadata about)
    {
        Set("namespace", about.Namespace);
        Set($"{kind}_name", about.Name);
        return SetMaps(kind, about);
    }

    /// <summary>Adds the labels and annotations of an object.</summary>
    public MetaLabels SetMaps(string kind, ObjectMetadata about)
    {
        SetMap(kind, "label", about.Labels);
        SetMap(kind, "annotation", about.Annotations);
        return this;
    }

    private void SetMap(string kind, string what, IReadOnlyDictionary<string, string>? map)
    {
        if (map is null) return;
        // Sorted, so that the result is deterministic when two names are sanitised to the same label.
        foreach (var (name, value) in map.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var clean = ForeignNames.Sanitise(name);
            _labels[$"{Prefix}{kind}_{what}_{clean}"] = value;
            _labels[$"{Prefix}{kind}_{what}present_{clean}"] = "true";
        }
    }
}
