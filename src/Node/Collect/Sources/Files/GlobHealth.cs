using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Decides which results of globs are problems, and which are only notes.</summary>
/// <param name="patience">How long globs that have matched may match nothing, as during a rotation or a deploy.</param>
internal sealed class GlobHealth(TimeProvider time, TimeSpan patience)
{
    private bool _hasMatched;
    private long? _emptySince;

    /// <summary>Returns the faults of a scan. Must be called for every scan.</summary>
    /// <inheritdoc cref="FindFaults" path="/param"/>
    public List<Fault> Review(
        FileMatches matches, IEnumerable<IReadOnlyDictionary<string, string>> patterns, PrivateTmp tmp,
        bool expectsFiles)
    {
        _hasMatched |= matches.Targets.Count > 0;
        _emptySince = matches.Targets.Count > 0 ? null : _emptySince ?? time.GetTimestamp();
        var isBrieflyEmpty = _hasMatched && _emptySince is { } since && time.GetElapsedTime(since) < patience;
        if (!isBrieflyEmpty) return FindFaults(matches, patterns, tmp, expectsFiles && !matches.IsIncomplete);
        return FindFaults(matches, patterns, tmp, expectsFiles: false)
            .ConvertAll(fault => matches.Suspected.Contains(fault) ? fault.ChangeKind(FileFaults.Skipped) : fault);
    }

    /// <param name="expectsFiles">False if old files are skipped on purpose, or if no scan was made.</param>
    public static List<Fault> FindFaults(
        FileMatches matches, IEnumerable<IReadOnlyDictionary<string, string>> patterns, PrivateTmp tmp,
        bool expectsFiles)
    {
        var paths = patterns.Select(pattern => pattern.GetValueOrDefault(FileMatcher.PathLabel, ""));
        var hidden = paths.Where(tmp.Hides).Select(path => OwnInstallation.Fit(FileFaults.Hidden.Create(path)));
        List<Fault> faults = [.. hidden, .. matches.Faults];
        if (!matches.IsIncomplete) faults.AddRange(matches.Pods.FindFaults());
        if (matches.Targets.Count > 0 || !expectsFiles || faults.Exists(fault => fault.Level > FaultLevel.Note))
            return faults;
        // Report a broken link only if no file matches, because the link of a deleted pod stays broken until the
        // kubelet removes it.
        if (matches.BrokenLink is { } link) faults.Add(FileFaults.BrokenLink.Create(link));
        else if (paths.Distinct().ToList() is [var first, .. var others])
        {
            var none = FileFaults.NoMatch.Create(first);
            faults.Add(others.Count == 0 ? none.With("alone", true) : none.With("others", others.Count));
        }

        return faults;
    }

    /// <summary>Finds the tails whose "permission denied" fault is only a note. That is the case if the file was never
    /// read, a wildcard found it, and its glob is optional or also matches a file that is not denied.</summary>
    public static HashSet<FileTail> FindSkipped(
        IReadOnlyList<FileTail> tails, IEnumerable<FileMatches> origins, LabelSets sets)
    {
        var denied = tails.Where(tail => tail.Fault?.Kind == FileFaults.Denied).ToHashSet();
        if (denied.Count == 0) return denied;
        HashSet<FileTail> skipped = [], needed = [];
        var globs = origins.SelectMany(matches => matches.Globs, (matches, glob) => (glob, matches.IsOptional));
        foreach (var ((glob, labels), isOptional) in globs)
        {
            var isUseful = isOptional || tails.Any(tail => !denied.Contains(tail) && IsMatch(tail));
            foreach (var tail in denied.Where(IsMatch))
                (isUseful && !tail.HasHistory && !glob.Names(tail.Path) ? skipped : needed).Add(tail);

            // Whether a tail's target came from this glob: the path matches, and the tail has all of the glob's labels.
            // It may have more, which relabeling added.
            bool IsMatch(FileTail tail) => glob.Matches(tail.Path) && !FileSource.GetLabels(tail.Path, labels, sets)
                .Labels.ToArray().Except(tail.Labels.Labels.ToArray()).Any();
        }

        skipped.ExceptWith(needed);
        return skipped;
    }
}
