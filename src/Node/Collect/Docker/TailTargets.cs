using Weir.Node.Collect.ContainerLogs;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Docker;

/// <summary>A container that is selected for reading, with the labels of its streams.</summary>
/// <param name="Name">The container's name without the leading slash.</param>
public sealed record TailTarget(string Id, string Name, TailLabels Labels)
{
    /// <summary>The labels of the container's event lines. Null if events are off, or the relabel rules drop the
    /// container.</summary>
    internal LabelSet? EventLabels { get; init; }

    /// <summary>Computes the labels from an inspection of the container, for a target that lacks its address and ports.
    /// Null for other targets.</summary>
    internal Func<ContainerDetails, TailLabels>? Complete { get; init; }
}

/// <summary>Reduces discovery's targets to one for each container, with the labels of its two streams.</summary>
public static class TailTargets
{
    private const string IdLabel = "__meta_docker_container_id";
    private const string NameLabel = "__meta_docker_container_name";
    private const string StreamLabel = "__meta_docker_container_log_stream";

    /// <param name="nameless">The number of targets that were ignored because they have no container id.</param>
    public static IReadOnlyDictionary<string, TailTarget> Of(
        DockerSourceOptions options, LabelSets sets, out int nameless)
    {
        var containers = GroupByContainer(options);
        nameless = containers[""].Count();
        return containers.Where(targets => targets.Key.Length > 0)
            .ToDictionary(targets => targets.Key, targets => Choose(targets, options, sets), StringComparer.Ordinal);
    }

    /// <summary>All labels of each container, hidden ones too, by its id, as Alloy has them in its positions.</summary>
    public static IEnumerable<KeyValuePair<string, IEnumerable<Label>>> LabelsOf(DockerSourceOptions options) =>
        GroupByContainer(options).Where(targets => targets.Key.Length > 0)
            .Select(targets => KeyValuePair.Create(targets.Key, targets.MinBy(Fingerprint)!
                .Where(label => !options.Labels.ContainsKey(label.Key)).Concat(options.Labels)
                .Select(label => new Label(label.Key, label.Value))));

    /// <summary>Groups the targets by container id. It removes the mark of stopped containers, which would change the
    /// fingerprints and so the stream of a container's last lines.</summary>
    private static ILookup<string, IReadOnlyDictionary<string, string>> GroupByContainer(DockerSourceOptions options) =>
        options.Targets.Select(StoppedTargets.Unmark).ToLookup(GetId, StringComparer.Ordinal);

    private static string GetId(IReadOnlyDictionary<string, string> target) => target.GetValueOrDefault(IdLabel, "");

    /// <summary>Chooses one of a container's targets, of which there is one for each port. As in Alloy, the lowest
    /// fingerprint wins, unless the relabel rules drop that target and keep another.</summary>
    private static TailTarget Choose(
        IEnumerable<IReadOnlyDictionary<string, string>> targets, DockerSourceOptions options, LabelSets sets)
    {
        var tails = targets.OrderBy(Fingerprint).Select(target => Relabel(target, options, sets));
        return tails.FirstOrDefault(tail => (tail.Labels.Stdout ?? tail.Labels.Stderr) is not null) ?? tails.First();
    }

    private static TailTarget Relabel(
        IReadOnlyDictionary<string, string> target, DockerSourceOptions options, LabelSets sets)
    {
        var id = GetId(target);
        var name = target.TryGetValue(NameLabel, out var given) ? given.TrimStart('/') : id;
        var both = new TailLabels(LabelsOf("stdout"), LabelsOf("stderr"));
        // Relabel events with an empty stream name. If the rules drop that, use the labels of stdout or stderr.
        var events = options.Events && (both.Stdout ?? both.Stderr) is { } either
            ? sets.With(LabelsOf("") ?? either, "weir_event", "container") : null;
        return new TailTarget(id, name, both)
        {
            EventLabels = events,
            Complete = InspectedTargets.IsIncomplete(target)
                ? details => Choose(InspectedTargets.Complete(target, details), options, sets).Labels : null,
        };

        LabelSet? LabelsOf(string stream)
        {
            var all = target.Concat(options.Labels).Append(KeyValuePair.Create(StreamLabel, stream));
            return options.RelabelRules.Apply(sets.Of(all), sets) is { } kept ? Visible(kept, sets) : null;
        }
    }

    private static LabelSet Visible(LabelSet set, LabelSets sets)
    {
        var visible = new List<Label>(set.Count);
        foreach (var label in set.Labels)
        {
            if (!label.Name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)) visible.Add(label);
        }

        return visible.Count == set.Count ? set : sets.Of([.. visible]);
    }

    /// <summary>FNV-1a over names and values in order of the names, each ended by 0xFF: Prometheus'
    /// fingerprint.</summary>
    private static ulong Fingerprint(IReadOnlyDictionary<string, string> target)
    {
        var hash = Fnv1a.Start;
        foreach (var (name, value) in target.OrderBy(label => label.Key, StringComparer.Ordinal))
        {
            hash = Add(hash, name);
            hash = Add(hash, value);
        }

        return hash;

        static ulong Add(ulong hash, string text) =>
            Fnv1a.Add(Fnv1a.Add(hash, System.Text.Encoding.UTF8.GetBytes(text)), 0xff);
    }
}
