using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Detects applications that write to a rotated or deleted file after Weir has closed it. If the file can be
/// found, reading continues. Otherwise its lines are lost, which is a problem until the application closes the
/// file.</summary>
/// <remarks>Tails add files, and the component's loop reviews them.</remarks>
/// <param name="wake">Pulsed when a review is due.</param>
internal sealed class ClosedFiles(FileWatches watches, FileOwners owners, TimeProvider time, WakeSignal wake)
    : IDisposable
{
    /// <summary>Maximum number of watches: an eighth of the smallest default of <c>fs.inotify.max_user_watches</c>.
    /// Beyond that, the oldest watch on a file without new writes is removed.</summary>
    public const int FilesMax = 1024;

    /// <summary>The interval between searches for a closed file that was written to. The search is repeated because it
    /// can race with a rename, and because inotify reports a deletion late.</summary>
    public static readonly TimeSpan SearchPeriod = TimeSpan.FromSeconds(1);

    private const int MissesMin = 2;

    /// <summary>How often the loss is counted again while an application keeps writing to a file that Weir cannot read.
    /// This is shorter than the hour for which a loss is shown.</summary>
    private static readonly TimeSpan LossInterval = TimeSpan.FromMinutes(30);

    /// <summary>How long a closed file that Weir cannot find must go without writes before its problem ends. A timeout
    /// is needed because the inotify watch of a renamed file remains after the writer has closed it.</summary>
    private static readonly TimeSpan QuietMin = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];

    /// <summary>Whether tails are searching for closed files that were written to. If so, call <see cref="Review"/>
    /// again after <see cref="SearchPeriod"/>.</summary>
    public bool IsSearching { get; private set; }

    /// <summary>Starts watching a finished file. Must be called before the generation's descriptor is closed.</summary>
    public void Add(TailedPath path, Generation file, in ReadPart read)
    {
        var entry = new Entry(new ClosedFile(path, read, file.Sequence, wasDeleted: file.File.Facts.Links == 0));
        entry.Watch = file.File.TryWatch(watches, change =>
        {
            if (entry.File.TryNoteWrite(change) && !entry.IsLost) wake.Pulse();
            return true;
        });
        if (entry.Watch is null) return;
        lock (_gate)
        {
            _entries.Add(entry);
            if (_entries.Count > FilesMax) Remove(_entries.Find(one => one.WrittenAt is null) ?? entry);
        }

        // Check the size once more, because a line may have been written between the last read and the start of the
        // watch.
        if (file.MeasureEnd(file.File.Size) > read.Offset && entry.File.TryNoteWrite(FileChange.Content)) wake.Pulse();
    }

    /// <returns>The files that were written to, and that their tails must search for.</returns>
    public List<ClosedFile> Review()
    {
        var sought = new List<ClosedFile>();
        lock (_gate)
        {
            for (var i = _entries.Count - 1; i >= 0; i--)
            {
                var entry = _entries[i];
                if (!TryKeep(entry)) Remove(entry);
                else if (entry.WrittenAt is not null && !entry.IsLost) sought.Add(entry.File);
            }
        }

        IsSearching = sought.Count > 0;
        return sought;
    }

    public List<Fault> FindFaults()
    {
        lock (_gate)
        {
            return _entries.FindAll(entry => entry.IsLost)
                .ConvertAll(entry => FileFaults.StillWritten.Create(entry.File.Path.Name));
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var entry in _entries) entry.Watch?.Dispose();
            _entries.Clear();
        }
    }

    private bool TryKeep(Entry entry)
    {
        var file = entry.File;
        // Check that the file still exists before checking for writes, so that a write just before a deletion is not
        // missed.
        var exists = watches.IsActive(entry.Watch!);
        var isWritten = file.TakeWrite();
        if (file.IsSettled) return false;
        if (isWritten && (entry.IsLost || entry.WrittenAt is null)) entry.WrittenAt = time.GetTimestamp();
        if (entry.WrittenAt is not { } writtenAt) return exists;
        if (entry.IsLost)
        {
            if (owners.IsOpen(file.Read.Place.Identity)) return false; // a tail has reopened it
            if (isWritten && time.GetElapsedTime(entry.LostAt) >= LossInterval) Lose(entry);
            if (file.WasDeleted || time.GetElapsedTime(writtenAt) < QuietMin) return exists;
            entry.IsLost = false;
            entry.WrittenAt = null;
        }
        else if (file.WasDeleted) Lose(entry);
        // The file was written to and then deleted. The write may have been a log line, or shred(1) overwriting it.
        else if (!exists) file.Path.Review(new(FileFate.Removed, WasBusy: true), file.Read);
        else if (file.Misses >= MissesMin && time.GetElapsedTime(writtenAt) >= SearchPeriod)
        {
            if (owners.IsOpen(file.Read.Place.Identity, except: file.Path.Name)) return false;
            Lose(entry);
        }

        return exists;
    }

    private void Lose(Entry entry)
    {
        entry.IsLost = true;
        entry.LostAt = time.GetTimestamp();
        entry.File.Path.Review(new(FileFate.Unreadable, HadUnread: true), entry.File.Read);
    }

    private void Remove(Entry entry)
    {
        _entries.Remove(entry);
        entry.Watch?.Dispose();
    }

    private sealed class Entry(ClosedFile file)
    {
        public ClosedFile File => file;

        public IDisposable? Watch { get; set; }

        /// <summary>When the first write to the closed file was noticed. Once the file counts as lost, when the latest
        /// write was noticed. Null if nothing is being written to it.</summary>
        public long? WrittenAt { get; set; }

        public bool IsLost { get; set; }

        /// <summary>When the loss was last counted.</summary>
        public long LostAt { get; set; }
    }
}
