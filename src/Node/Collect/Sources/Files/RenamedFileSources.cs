using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Moves the positions of paths from file sources that no longer exist to the source that reads those paths
/// now. It works path by path, because sources can be split and merged.</summary>
internal sealed class RenamedFileSources(
    string component, ISourcePositions positions, RenamedSources renamed, DiscoveryHorizon horizon)
{
    /// <summary>Returns when the inherited positions are durable.</summary>
    /// <param name="readers">The paths whose tails are about to start.</param>
    public async Task InheritAsync(
        IReadOnlyList<(string Path, int Slot)> readers, FileSourceOptions options, CancellationToken cancel)
    {
        var paths = readers.Select(reader => reader.Path).ToList();
        var candidates = renamed.ListFormer(options.IsPromtailJob).FindAll(id => Group(id).Count > 0);
        // Wait even if this source has positions. If it has just got its earlier name back, its predecessor removes
        // them when it stops.
        var former = await renamed.WaitForStopAsync(candidates, cancel);
        if (former.Count == 0) return;

        var own = Group(component);
        var stored = former.ToDictionary(id => id, Group);
        var owners = readers.Where(reader => !own.Contains(reader))
            .GroupBy(reader => former.MaxBy(id => MeasureProgress(stored[id][reader]))!);
        foreach (var owner in owners)
        {
            var id = owner.Key;
            var records = Group(PathRecord.GetComponent(id));
            var known = owner.Where(stored[id].Contains).ToList();
            if (known.Count == 0) continue;
            horizon.Inherit(id);
            var rows = known.SelectMany(reader => stored[id][reader].Concat(records[reader]));
            await renamed.InheritAsync(id, rows, cancel);
        }

        ILookup<(string Path, int Slot), SourcePosition> Group(string id) => FileKeys.Group(positions.List(id), paths);
    }

    private static (long Modified, long Offset) MeasureProgress(IEnumerable<SourcePosition> known) => known
        .Select(position => (ReadPart.Of(position)?.Place.Modified ?? 0, position.Offset))
        .DefaultIfEmpty((-1, -1)).Max();
}
