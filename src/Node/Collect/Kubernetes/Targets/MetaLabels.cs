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
        // The namespace is that of the first object. An endpoint can refer to a pod in another namespace.
        if (!_labels.ContainsKey(Prefix + "namespace")) Set("namespace", about.Namespace);
        Set($"{kind}_name", about.Name);
        return SetMaps(kind, about);
    }

    /// <summary>Adds the labels and annotations of an object.</summary>
    public MetaLabels SetMaps(string kind, ObjectMetadata about)
    {
        SetMap($"{kind}_label", $"{kind}_labelpresent", about.Labels);
        return SetMap($"{kind}_annotation", $"{kind}_annotationpresent", about.Annotations);
    }

    /// <summary>Adds two labels for each entry: one with its value, and one that says that it is present.</summary>
    public MetaLabels SetMap(string values, string present, IReadOnlyDictionary<string, string>? map)
    {
        if (map is null) return this;
        // Sorted, so that the result is deterministic when two names are sanitised to the same label.
        foreach (var (name, value) in map.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var clean = ForeignNames.Sanitise(name);
            _labels[$"{Prefix}{values}_{clean}"] = value;
            _labels[$"{Prefix}{present}_{clean}"] = "true";
        }

        return this;
    }
}
