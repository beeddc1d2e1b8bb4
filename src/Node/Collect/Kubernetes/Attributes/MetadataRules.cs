using System.Text;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>The compiled <c>extract</c> block, which computes the attributes of pods, containers and their
/// owners.</summary>
internal sealed class MetadataRules
{
    private const string ClusterNamespace = "kube-system"; // this namespace's UID serves as the cluster's UID

    private static readonly ExtractFieldOptions OtelAnnotations =
        new() { KeyPattern = @"resource\.opentelemetry\.io/(.+)", AttributeName = "$1" };

    private readonly HashSet<string> _names;
    private readonly List<FieldRule> _fields;

    public MetadataRules(ExtractOptions options)
    {
        _names = new HashSet<string>(options.Names, StringComparer.Ordinal);
        var annotations = options.TakesOtelAnnotations
            ? options.Annotations.Append(OtelAnnotations) : options.Annotations;
        // Annotations come first, so that explicit telemetry annotations take precedence over labels.
        _fields = [.. annotations.Select(one => new FieldRule(one, isLabel: false)),
            .. options.Labels.Select(one => new FieldRule(one, isLabel: true))];
        Owners =
        [
            .. _fields.Select(field => field.Owner).Where(owner => owner != MetadataOwner.Pod)
                .Concat(_names.Where(MetadataNames.OfOthers.ContainsKey).Select(name => MetadataNames.OfOthers[name]))
                .Distinct(),
        ];
    }

    /// <summary>The kinds of objects that must be watched besides pods.</summary>
    public IReadOnlyList<MetadataOwner> Owners { get; }

    /// <summary>Returns the pod-level attributes.</summary>
    public IReadOnlyDictionary<string, string> Of(Pod pod)
    {
        var found = OfFields(MetadataOwner.Pod, pod);
        foreach (var name in _names)
        {
            if (MetadataNames.OfPod.GetValueOrDefault(name)?.Invoke(pod) is { Length: > 0 } value)
                found.TryAdd(name, value);
        }

        return found;
    }

    /// <summary>Returns the attributes of a container. Each is a string or a list of strings.</summary>
    public IReadOnlyDictionary<string, object> Of(Pod pod, Container container, ContainerStatus? status)
    {
        var found = new Dictionary<string, object>(StringComparer.Ordinal);
        foreach (var name in _names)
        {
            var value = MetadataNames.OfContainer.GetValueOrDefault(name)?.Invoke(pod, container, status);
            if (value is not (null or "")) found[name] = value;
        }

        return found;
    }

    /// <summary>Attributes that another object gives the pods that belong to it.</summary>
    public IReadOnlyDictionary<string, string> Of(MetadataOwner kind, KubernetesObject one)
    {
        var found = OfFields(kind, one);
        var (name, value) = kind switch
        {
            MetadataOwner.Node => ("k8s.node.uid", one.Metadata.Uid),
            MetadataOwner.ReplicaSet => ("k8s.deployment.uid", ControllerOf(one, "Deployment")),
            MetadataOwner.Job => ("k8s.cronjob.uid", ControllerOf(one, "CronJob")),
            _ => ("", ""),
        };
        if (_names.Contains(name) && !string.IsNullOrEmpty(value)) found.TryAdd(name, value);
        return found;
    }

    /// <returns>The cluster's UID if the object is the <c>kube-system</c> namespace and the attribute is configured.
    /// Otherwise null.</returns>
    public string? ClusterOf(KubernetesObject one) =>
        one.Metadata.Name == ClusterNamespace && _names.Contains(MetadataNames.ClusterUid) ? one.Metadata.Uid : null;

    private static string? ControllerOf(KubernetesObject one, string kind) =>
        one.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Controller && owner.Kind == kind)?.Uid;

    private Dictionary<string, string> OfFields(MetadataOwner owner, KubernetesObject one)
    {
        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var field in _fields)
            if (field.Owner == owner) field.AddTo(found, one.Metadata);
        return found;
    }

    /// <summary>A compiled <c>label</c> or <c>annotation</c> block.</summary>
    private sealed class FieldRule(ExtractFieldOptions options, bool isLabel)
    {
        private readonly GoRegex? _pattern =
            options.KeyPattern.Length > 0 && GoRegex.TryCompileAnchored(options.KeyPattern, out var pattern, out _)
                ? pattern : null;

        private readonly GoReplacement _name = new(options.AttributeName);

        public MetadataOwner Owner => options.From;

        public void AddTo(Dictionary<string, string> found, ObjectMetadata about)
        {
            if ((isLabel ? about.Labels : about.Annotations) is not { } fields) return;
            if (_pattern is null)
            {
                if (fields.TryGetValue(options.Key, out var value)) found.TryAdd(NameOf(options.Key), value);
                return;
            }

            foreach (var (key, value) in fields)
            {
                if (options.AttributeName.Length == 0)
                {
                    if (_pattern.IsMatch(key)) found.TryAdd(NameOf(key), value);
                }
                else if (_pattern.TryExpand(key, _name, out var name) && name.Length > 0) found.TryAdd(name, value);
            }
        }

        private string NameOf(string key)
        {
            if (options.AttributeName.Length > 0) return options.AttributeName;
            // Pods, namespaces and nodes use the older plural form (k8s.pod.labels.KEY). Other kinds use the singular
            // of the semantic conventions.
            var ending = options.From <= MetadataOwner.Node ? "s" : "";
            return new StringBuilder("k8s.").Append(options.From.ToString().ToLowerInvariant())
                .Append(isLabel ? ".label" : ".annotation").Append(ending).Append('.').Append(key).ToString();
        }
    }
}
