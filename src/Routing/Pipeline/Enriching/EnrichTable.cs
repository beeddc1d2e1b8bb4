using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Routing.Pipeline.Enriching;

/// <summary>An immutable lookup table from the values of the match labels to the target labels that are
/// copied.</summary>
/// <remarks>If several targets have the same values, the last one wins. A target that lacks a match label matches
/// nothing.</remarks>
internal sealed class EnrichTable
{
    /// <summary>Separates the values in a key. U+FFFF is a noncharacter, which does not occur in normal text.</summary>
    private const char Separator = '\uFFFF';

    private readonly Dictionary<string, Label[]> _targets = new(StringComparer.Ordinal);
    private readonly string[] _matchLabels;

    /// <remarks>Empty label values of a target are not copied.</remarks>
    public EnrichTable(EnrichOptions options)
        : this(options.Targets, Pair(options.TargetMatchLabel, options.LogsMatchLabel), options.LabelsToCopy, false)
    {
    }

    /// <remarks>An empty label value of a target removes that label from the sample.</remarks>
    public EnrichTable(SampleEnrichOptions options)
        : this(
            options.Targets,
            options.TargetToMetricMatch.Count > 0
                ? [.. options.TargetToMetricMatch] : Pair(options.TargetMatchLabel, options.MetricsMatchLabel),
            options.LabelsToCopy, true)
    {
    }

    /// <param name="matches">Pairs of a target's label and the label of the entry or sample that it is compared
    /// with.</param>
    private EnrichTable(
        IReadOnlyList<IReadOnlyDictionary<string, string>> targets, KeyValuePair<string, string>[] matches,
        IReadOnlyList<string> wanted, bool copiesEmpty)
    {
        _matchLabels = Array.ConvertAll(matches, match => match.Value);
        foreach (var target in StoppedTargets.PreferRunning(targets))
        {
            var values = Array.ConvertAll(matches, match => target.GetValueOrDefault(match.Key, ""));
            if (Array.Exists(values, value => value.Length == 0)) continue;
            _targets[string.Join(Separator, values)] =
            [
                .. from label in target
                   where (wanted.Count == 0 || wanted.Contains(label.Key)) && (copiesEmpty || label.Value.Length > 0)
                   select new Label(label.Key, label.Value),
            ];
        }
    }

    public int Count => _targets.Count;

    public LabelSet Enrich(LabelSet labels, LabelSets sets)
    {
        var values = Array.ConvertAll(_matchLabels, name => labels.TryGet(name, out var value) ? value : "");
        return _targets.TryGetValue(string.Join(Separator, values), out var more)
            ? sets.Of([.. labels.Labels, .. more]) : labels;
    }

    private static KeyValuePair<string, string>[] Pair(string ofTarget, string other) =>
        [new(ofTarget, other.Length > 0 ? other : ofTarget)];
}
