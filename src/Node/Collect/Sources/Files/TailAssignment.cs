using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>The tails that some targets need: one for each path and label set. It is kept until the targets change.
/// </summary>
internal sealed class TailAssignment
{
    /// <param name="running">The running tails. If the labels of a path have changed, its tail continues with the new
    /// labels.</param>
    public TailAssignment(FileMatches matches, Dictionary<(string Path, int Slot), FileTail> running, LabelSets labels)
    {
        Matches = matches;
        var tails = running.ToLookup(known => known.Key.Path, StringComparer.Ordinal);
        foreach (var path in matches.Targets.GroupBy(target => target[FileMatcher.PathLabel], StringComparer.Ordinal))
        {
            Paths.Add(path.Key);
            var sets = path.Select(target => FileSource.GetLabels(path.Key, target, labels)).Distinct()
                .OrderBy(set => set.ToString(), StringComparer.Ordinal).ToList();
            foreach (var ((_, slot), tail) in tails[path.Key])
                if (sets.Remove(tail.Labels)) Slots[(path.Key, slot)] = tail.Labels;
            var next = 0;
            foreach (var set in sets)
            {
                while (Slots.ContainsKey((path.Key, next))) next++;
                Slots[(path.Key, next)] = set;
            }
        }

        Rotated = new RotatedTargets(Slots);
    }

    public FileMatches Matches { get; }

    public Dictionary<(string Path, int Slot), LabelSet> Slots { get; } = [];

    public HashSet<string> Paths { get; } = new(StringComparer.Ordinal);

    public RotatedTargets Rotated { get; }
}
