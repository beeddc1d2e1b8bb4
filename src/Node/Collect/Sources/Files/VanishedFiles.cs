using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>A path that is no target any more, and whose rotated files still have to be read or reported.</summary>
internal sealed record FormerTarget((string Path, int Slot) Reader, Label[] Labels);

/// <summary>Finds the paths that the last run followed and that no longer exist. No glob finds them, so nothing else
/// would look for the rest of their lines.</summary>
/// <param name="isExcluded">Returns true for paths whose remaining lines are no longer wanted.</param>
/// <param name="wake">Pulsed when the search has ended.</param>
internal sealed class VanishedFiles(
    string component, ISourcePositions positions, LogFileSystem fileSystem, Predicate<string> isExcluded,
    WakeSignal wake)
{
    private Task<List<FormerTarget>>? _search;
    private bool _isTaken;

    /// <summary>The first call starts the search for vanished paths. The first call after the search has ended returns
    /// those paths, and all other calls return an empty list.</summary>
    /// <remarks>The search runs in the background, because a former target may be on a mount that hangs.</remarks>
    /// <param name="targets">The paths that the component reads now. The set must not change afterwards.</param>
    public List<FormerTarget> Take(HashSet<string> targets)
    {
        if (_search is null)
        {
            var records = positions.List(PathRecord.GetComponent(component))
                .Where(record => !targets.Contains(FileKeys.GetReader(record).Path)).ToList();
            _isTaken = records.Count == 0;
            _search = Task.Run(() => Find(records, targets));
            if (!_isTaken) _ = _search.ContinueWith(_ => wake.Pulse(), TaskScheduler.Default);
        }

        if (_isTaken || !_search.IsCompleted) return [];
        _isTaken = true;
        return _search.GetAwaiter().GetResult();
    }

    private List<FormerTarget> Find(List<SourcePosition> records, HashSet<string> targets)
    {
        var missing = records.FindAll(record => fileSystem.IsMissing(FileKeys.GetReader(record).Path));
        if (missing.Count == 0) return [];
        var known = FileKeys.Group(positions.List(component), missing.Select(one => FileKeys.GetReader(one).Path));
        var present = targets.Select(path => fileSystem.TryStat(path, out var facts, out _) ? facts : default)
            .ToLookup(facts => facts.Identity);
        var vanished = new List<FormerTarget>();
        foreach (var record in missing)
        {
            var reader = FileKeys.GetReader(record);
            var isNeeded = known[reader].Any(IsLeftOver) && !isExcluded(reader.Path);
            if (isNeeded && record.Source == ResumePoints.GetKey(component, reader.Path, reader.Slot)) continue;
            if (isNeeded && PathRecord.Parse(record) is { } stored)
                vanished.Add(new FormerTarget(reader, stored.Labels));
            else positions.Forget(record.Source);
        }

        return vanished;

        // Whether a position's file is unfinished, and was not renamed to a current target, whose tail would continue
        // it.
        bool IsLeftOver(SourcePosition position) => ReadPart.Of(position) is { Place.IsDone: false } read
            && !present[read.Place.Identity].Any(facts => read.IsFrom(facts));
    }
}
