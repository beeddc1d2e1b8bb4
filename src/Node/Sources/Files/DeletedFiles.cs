using Weir.Node.Sources.Files.Reading;
using Weir.Node.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Files;

/// <summary>Removes the positions of files that have been missing for a day. Pods and dated logs never reuse a path,
/// so their positions would accumulate. The delay covers a volume that is unmounted for a while.</summary>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed class DeletedFiles(
    string component, ISourcePositions positions, LogFileSystem fileSystem, TimeProvider time)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(1);

    private Dictionary<SourcePosition, long> _missingSince = [];
    private long _checkedAt = time.GetTimestamp();

    /// <summary>Runs in the background, because a former target may be on a mount that hangs.</summary>
    public Task<List<SourcePosition>>? Check { get; private set; }

    /// <summary>Starts a check if one is due, or applies its result. Call it from the loop that starts tails.</summary>
    public void Sweep(Predicate<(string Path, int Slot)> isTailed)
    {
        if (Check is { IsCompleted: true } done)
        {
            Check = null;
            _missingSince = done.GetAwaiter().GetResult().Where(IsUnused)
                .ToDictionary(position => position, position => _missingSince.GetValueOrDefault(position, _checkedAt));
            foreach (var (position, since) in _missingSince)
                if (time.GetElapsedTime(since, _checkedAt) >= KeptFor) positions.Forget(position.Source);
        }

        if (Check is not null || time.GetElapsedTime(_checkedAt) < CheckInterval) return;
        _checkedAt = time.GetTimestamp();
        var folders = positions.List(component).Where(IsUnused)
            .ToLookup(position => Path.GetDirectoryName(FileKeys.GetReader(position).Path) ?? "/");
        Check = Task.Run(() => folders.SelectMany(FindMissing).ToList());

        bool IsUnused(SourcePosition position) =>
            FileKeys.GetReader(position) is { Path.Length: > 0 } reader && !isTailed(reader)
            && position.Held is null && positions.Find(position.Source) == position;
    }

    /// <summary>A name that starts with the path, such as that of a rotated file, keeps the position.</summary>
    private IEnumerable<SourcePosition> FindMissing(IGrouping<string, SourcePosition> folder)
    {
        try
        {
            var present = fileSystem.List(folder.Key);
            Array.Sort(present, StringComparer.Ordinal);
            return folder.Where(position => !FolderNames.Find(present, FileKeys.GetReader(position).Path).Any());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is DirectoryNotFoundException ? folder : Array.Empty<SourcePosition>();
        }
    }
}
