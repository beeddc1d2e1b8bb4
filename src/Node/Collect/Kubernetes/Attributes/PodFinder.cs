using System.Net;
using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>Finds the pod that a resource comes from, using the rules of <c>pod_association</c>. Immutable.</summary>
internal sealed class PodFinder
{
    /// <summary>Separates the values in the key of a rule with several sources.</summary>
    private const char Separator = '\n';

    // The attribute names for a pod's IP address, including those of older agents and libraries.
    private static readonly string[] AddressNames = [MetadataNames.PodIp, "ip", "host.name"];

    private static readonly PodAssociationOptions[] Defaults =
    [
        OfAttribute(AddressNames[0]), OfAttribute(AddressNames[1]),
        new() { Sources = [new PodSourceOptions { From = PodSourceKind.Connection }] }, OfAttribute(AddressNames[2]),
    ];

    private readonly IReadOnlyList<PodAssociationOptions> _rules;
    private readonly Dictionary<string, KnownPod>[] _found;

    /// <param name="rules">The association rules. If there are none, pods are matched by IP address.</param>
    /// <param name="pods">If two pods match, an existing pod wins over a deleted one, and otherwise the newer one
    /// wins.</param>
    public PodFinder(IReadOnlyList<PodAssociationOptions> rules, IEnumerable<KnownPod> pods)
    {
        _rules = rules.Count > 0 ? rules : Defaults;
        _found = [.. _rules.Select(_ => new Dictionary<string, KnownPod>(StringComparer.Ordinal))];
        foreach (var pod in pods)
        {
            for (var i = 0; i < _found.Length; i++)
                foreach (var key in KeysOf(_rules[i], pod)) Add(_found[i], key, pod);
        }
    }

    /// <param name="sender">The address that the request came from, or "" if it is unknown.</param>
    /// <returns>Null if no pod matches.</returns>
    public KnownPod? Find(OtlpAttributes resource, string sender)
    {
        for (var i = 0; i < _found.Length; i++)
        {
            if (KeyOf(_rules[i], resource, sender) is { } key && _found[i].TryGetValue(key, out var pod)) return pod;
        }

        return null;
    }

    /// <summary>Returns a pod's IP address from the resource's attributes or the connection, without looking the pod
    /// up.</summary>
    /// <returns>"" if there is no address.</returns>
    public static string AddressOf(OtlpAttributes resource, string sender)
    {
        if (resource.Get(AddressNames[1]) is string { Length: > 0 } address) return address;
        if (sender.Length > 0) return sender;
        return resource.Get(AddressNames[2]) is string name && IPAddress.TryParse(name, out _) ? name : "";
    }

    private static PodAssociationOptions OfAttribute(string name) =>
        new() { Sources = [new PodSourceOptions { Name = name }] };

    private static void Add(Dictionary<string, KnownPod> found, string key, KnownPod pod)
    {
        if (!found.TryGetValue(key, out var other) || IsBefore(other, pod)) found[key] = pod;
    }

    private static bool IsBefore(KnownPod other, KnownPod pod) =>
        other.GoneSince is null == pod.GoneSince is null
            ? string.CompareOrdinal(other.Pod.Metadata.CreationTimestamp, pod.Pod.Metadata.CreationTimestamp) <= 0
            : pod.GoneSince is null;

    private static string? KeyOf(PodAssociationOptions rule, OtlpAttributes resource, string sender)
    {
        string? key = null;
        foreach (var source in rule.Sources)
        {
            var value = source.From == PodSourceKind.Connection ? sender : resource.Get(source.Name) as string;
            if (string.IsNullOrEmpty(value)) return null;
            key = key is null ? value : $"{key}{Separator}{value}";
        }

        return key;
    }

    /// <returns>The pod's lookup keys for the rule. There are several if the pod has several addresses or
    /// containers.</returns>
    private static IEnumerable<string> KeysOf(PodAssociationOptions rule, KnownPod pod)
    {
        IEnumerable<string> keys = [];
        for (var i = 0; i < rule.Sources.Count; i++)
        {
            var values = ValuesOf(rule.Sources[i], pod);
            keys = i == 0 ? values : keys.SelectMany(_ => values, (key, value) => $"{key}{Separator}{value}");
        }

        return keys;
    }

    private static IEnumerable<string> ValuesOf(PodSourceOptions source, KnownPod pod)
    {
        if (source.From == PodSourceKind.Connection || AddressNames.Contains(source.Name)) return pod.Addresses;
        if (source.Name == MetadataNames.ContainerId) return pod.ContainerIds;
        var value = pod.Attributes.GetValueOrDefault(source.Name)
            ?? MetadataNames.OfPod.GetValueOrDefault(source.Name)?.Invoke(pod.Pod);
        return string.IsNullOrEmpty(value) ? [] : [value];
    }
}
