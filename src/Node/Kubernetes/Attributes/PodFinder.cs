using System.Net;
using Weir.Protocol.Otlp;

namespace Weir.Node.Kubernetes.Attributes;

/// <summary>Finds the pod that a resource comes from, by the rules of <c>pod_association</c>. Never changes.</summary>
internal sealed class PodFinder
{
    /// <summary>Between the values of a rule with several sources.</summary>
    private const char Separator = '\n';

    // What older agents and libraries call the address of a pod.
    private static readonly string[] AddressNames = [MetadataNames.PodIp, "ip", "host.name"];

    private static readonly PodAssociationOptions[] Defaults =
    [
        OfAttribute(AddressNames[0]), OfAttribute(AddressNames[1]),
        new() { Sources = [new PodSourceOptions { From = PodSourceKind.Connection }] }, OfAttribute(AddressNames[2]),
    ];

    private readonly IReadOnlyList<PodAssociationOptions> _rules;
    private readonly Dictionary<string, KnownPod>[] _found;

    /// <param name="rules">Without any, pods are found by their address.</param>
    /// <param name="pods">Of two that fit, the younger counts, and one that is there before one that is gone.</param>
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

    /// <param name="sender">Address that the request came from; "" where there is none.</param>
    /// <returns>Null: there is none.</returns>
    public KnownPod? Find(OtlpAttributes resource, string sender)
    {
        for (var i = 0; i < _found.Length; i++)
        {
            if (KeyOf(_rules[i], resource, sender) is { } key && _found[i].TryGetValue(key, out var pod)) return pod;
        }

        return null;
    }

    /// <summary>The address of a pod as the resource or the connection has it, without knowing the pod.</summary>
    /// <returns>"" where there is none.</returns>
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

    /// <returns>Several where a pod has several addresses or containers.</returns>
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
