using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The current and rotated files of a path, oldest first. Each stays until it is read to its end and
/// durable.</summary>
internal sealed class Generations(TailedPath path, TailWatch watch) : IFileSuccessor, IDisposable
{
    /// <summary>How many finished archives are remembered for each path. If one is renamed, the tail of its new name
    /// looks it up, possibly much later.</summary>
    private const int ArchivesRemembered = 4;

    private readonly List<Generation> _files = [];

    /// <summary>Inodes of files that were read before this start, whatever they hold by now.</summary>
    private readonly HashSet<(FileIdentity, long Born)> _recovered = [];

    private SourcePosition? _handedOver;
    private long _sequence;
    private long _started;
    private long _recoveredUntil; // The latest modification time in the positions that were stored before this start.
    private long _quietUntil;

    public FinishedFiles Finished { get; } = new(path.Setting.Positions, new FormerFiles(path));

    public int Count => _files.Count;

    public Generation? Newest => _files.Count > 0 ? _files[^1] : null;

    /// <summary>The generation at the path. Null if the path has no file, or its file is not open yet.</summary>
    public Generation? Current => Newest is { IsReplaced: false } newest ? newest : null;

    /// <summary>Whether inotify watches all open files.</summary>
    public bool AreWatched => _files.TrueForAll(file => file.File.IsWatched);

    /// <summary>Whether any rotated or replaced file is still open.</summary>
    public bool HasReplaced => _files.Exists(file => file.IsReplaced);

    /// <summary>Whether any open file has been unlinked, and so could not be reopened after a restart.</summary>
    public bool HasDeleted => _files.Exists(file => file.File.Facts.Links == 0);

    /// <summary>Whether any compressed file has not been read to its end.</summary>
    public bool HasUnreadArchive => _files.Exists(file => file.File.IsCompressed && !file.IsGone && !file.IsAtEnd);

    /// <summary>Whether a file has existed at the path, in this run or an earlier one.</summary>
    public bool HasHistory => _sequence != 0 && _started != 0;

    private long Now => path.Setting.Time.GetTimestamp();

    public List<Generation>.Enumerator GetEnumerator() => _files.GetEnumerator();

    public Generation[] ToArray() => [.. _files];

    /// <summary>The bytes that are not passed on yet, in rotated files too.</summary>
    /// <param name="sending">The generation whose batch is being sent. That batch starts at
    /// <paramref name="from"/>.</param>
    /// <param name="isWaiting">The reader is paused, so the sizes that it last saw are out of date.</param>
    public long MeasureUnread(Generation? sending, long from, bool isWaiting = false)
    {
        var bytes = 0L;
        foreach (var file in _files)
        {
            var size = (isWaiting || file != sending) && !file.IsGone ? file.File.Size : file.File.Facts.Size;
            bytes += file.MeasureUnread(file == sending ? from : file.Cursor.Offset, size);
        }

        return bytes;
    }

    public bool Contains(Generation file) => _files.Contains(file);

    public bool IsOpen(FileIdentity file) => Find(file) is not null;

    /// <summary>Whether an inode has held a generation, whatever it holds now.</summary>
    public bool HasHeld(FileFacts file) =>
        _recovered.Contains((file.Identity, file.Born)) || Finished.HasHeld(file)
        || _files.Exists(one => one.Identity == file.Identity);

    /// <summary>Sets the cutoff for a path that was never read before. Rotated files from <paramref name="since"/> on
    /// count as unread, and older ones are ignored. The time is in Unix nanoseconds.</summary>
    public void BeginHistory(long since) => _started = since + FilePlace.TimesMargin;

    /// <param name="named">The file that the path names now.</param>
    public PathHistory GetHistory(FileIdentity named)
    {
        var since = _started == 0 ? 0 : Math.Max(1, _started - FilePlace.TimesMargin);
        var all = Finished.All
            .Concat(_files.Where(file => !file.IsDiscarded).Select(file => (file.Sequence, file.Read)))
            .OrderBy(one => one.Sequence).ToList();
        var last = all.FindLastIndex(one => one.Read.Offset > 0);
        var nextBorn = last + 1 < all.Count ? GetBirth(all[last + 1].Sequence, all[last + 1].Read) : 0;
        if (last < 0) return new PathHistory(since, CompressedAfter: nextBorn);
        var (sequence, read) = all[last];
        if (_files.Find(file => file.Sequence == sequence && !file.IsGone)?.File is not { } open)
            return new PathHistory(since, read.Place.Modified, Math.Max(read.Place.Modified, nextBorn));
        var facts = open.Refresh();
        var lastRead = Math.Min(facts.Modified, facts.Changed);
        // Rotation tools compress the oldest file first. So while the last file read is still uncompressed, no archive
        // can have unread lines.
        var compressedAfter = !open.IsCompressed && facts.Links > 0 ? long.MaxValue : Math.Max(lastRead, nextBorn);
        return new PathHistory(since, lastRead, compressedAfter, facts.Identity != named && facts.Changed < since);
    }

    /// <summary>Describes the followed file. If the log is unchanged, also notes that the listed files were not rotated
    /// from it, so that a later write does not make them look like generations.</summary>
    /// <param name="named">The file that the path names now.</param>
    public FollowedFile ReviewFollowed(List<Sibling> siblings, FileIdentity named)
    {
        // Find the time before which all rotated files are known. The folder is searched before a file is first read,
        // and that search opens all generations that exist by then.
        var seenUntil = Finished.All.Select(one => one.Read.Place.Modified)
            .Concat(_files.Where(file => !file.IsGone && file.Identity == named).Select(file => file.Born))
            .Append(_recoveredUntil).Max();
        if (siblings.Exists(file => file.Facts.Identity == named && file.Facts.Changed <= seenUntil))
            _quietUntil = Math.Max(_quietUntil, siblings.Max(file => file.Facts.Changed));
        var followed = _files.FindLast(file => !file.IsGone && (file.IsBegun || file.Identity != named));
        if (followed is null) return new FollowedFile(default, seenUntil, _quietUntil);
        var listed = siblings.Find(file => file.Facts.Identity == followed.Identity);
        listed = listed with { Facts = followed.File.Peek(), IsCompressed = followed.File.IsCompressed };
        return new FollowedFile(listed, seenUntil, _quietUntil);
    }

    /// <summary>Whether a file holds nothing but the first bytes of a generation in another file.</summary>
    public bool HasOpenOriginalOf(OpenedFile copy) =>
        _files.Exists(one => !one.IsGone && one.Identity != copy.Identity && copy.IsCopyOf(one.File));

    /// <summary>Like <see cref="HasOpenOriginalOf"/>, but also checks generations that were truncated or
    /// finished.</summary>
    public bool HasOriginalOf(OpenedFile copy) => HasOpenOriginalOf(copy)
        || _files.Exists(one => one.Lost?.IsCopiedTo(copy) == true) || Finished.HasOriginalOf(copy);

    public bool IsBefore(Generation file, Generation other) => _files.IndexOf(file) < _files.IndexOf(other);

    /// <summary>Returns the generation that reads a file, or null if there is none.</summary>
    public Generation? Find(FileIdentity file) => _files.Find(one => !one.IsGone && one.Identity == file);

    public Generation Create(OpenedFile file) =>
        new(file, path.Setting.OpenInlet(), path.Setting.Positions, Now);

    /// <summary>Takes note of a position from before this start.</summary>
    public void AddRecovered(in FilePlace place, long sequence)
    {
        _recovered.Add((place.Identity, place.Born));
        _sequence = Math.Max(_sequence, sequence);
        _started = Math.Max(_started, place.Started);
        _recoveredUntil = Math.Max(_recoveredUntil, place.Modified);
    }

    public void Add(Generation file) => _files.Add(file);

    /// <summary>Resumes a finished file that was written to again.</summary>
    public Generation Reopen(OpenedFile opened, in ReadPart read, long sequence)
    {
        var file = Create(opened);
        file.Recover(read, sequence);
        AddRecovered(read.Place, sequence);
        Finished.Remove(sequence);
        var next = _files.FindIndex(other => other.Sequence > sequence || other == Current);
        _files.Insert(next < 0 ? _files.Count : next, file);
        file.Keep(); // store its position again: it was marked as done, or removed
        return file;
    }

    /// <summary>Adds a file that the path no longer names, before the current one.</summary>
    public void AddReplaced(Generation file)
    {
        file.Replace(Now);
        _files.Insert(_files.Count - (Current is null ? 0 : 1), file);
        EnlistAll(startedMax: _started);
    }

    /// <summary>Adds the generation for the new content of a truncated file, after the one for its old
    /// content.</summary>
    public void AddNext(Generation next, Generation emptied)
    {
        if (emptied.IsReplaced) next.Replace(Now);
        emptied.Replace(Now);
        _files.Insert(_files.Count - (next.IsReplaced && Current is not null ? 1 : 0), next);
        // Date the new generation at the last read, not now. Under backpressure the truncation may be long ago, and
        // copies that were made since must still count as unread.
        EnlistAll(startedMax: emptied.Read.Place.Modified);
    }

    public void ReplaceCurrent()
    {
        if (Current is not { } current) return;
        current.Replace(Now);
        path.Counters.Rotations.Increment();
    }

    /// <summary>Orders the generations: first those already begun, then unread files by age, and last the file at the
    /// path.</summary>
    /// <returns>The generation at the path, or null if there is none.</returns>
    public Generation? Arrange(List<OpenedFile> found, FileIdentity named)
    {
        if (Current is { } before && before.Identity != named) ReplaceCurrent();
        var waiting = _files.Where(file => !file.IsBegun && file.Identity != named).ToList();
        var current = _files.FindLast(file => !file.IsGone && file.Identity == named);
        foreach (var file in found)
        {
            if (file.Identity == named) current = Create(file);
            else waiting.Add(Create(file));
        }

        SortByAge(waiting);
        _files.RemoveAll(file => file == current || waiting.Contains(file));
        _files.AddRange(waiting);
        if (current is not null) _files.Add(current);
        foreach (var file in waiting.Where(file => !file.IsReplaced))
        {
            file.Replace(Now);
            path.Counters.Rotations.Increment();
        }

        if (!path.IsRetiring) current?.Restore();
        return current;
    }

    /// <summary>Assigns ascending position keys to the generations, and stores the positions. A generation that has
    /// sent lines keeps its key.</summary>
    /// <remarks>Without a stored position, a restart would not search for a file once a younger one has been
    /// read.</remarks>
    public void EnlistAll(long startedMax = long.MaxValue)
    {
        var last = _files.Where(file => file.IsBegun).Select(file => file.Sequence).DefaultIfEmpty().Max();
        foreach (var file in _files)
        {
            var started = file.Started;
            if (file.Sequence == 0)
            {
                _started = Math.Max(_started, Math.Min(file.File.Facts.Modified, startedMax));
                started = _started;
            }
            else if (file.IsBegun || file.Sequence > last)
            {
                last = Math.Max(last, file.Sequence);
                continue;
            }

            last = Interlocked.Increment(ref _sequence);
            file.Enlist(path.KeyOf(last), last, started);
            file.Keep();
        }
    }

    /// <summary>Closes replaced and compressed files that are read to their end, quiet, and whose last line is
    /// durable.</summary>
    public async ValueTask CloseFinishedAsync(CancellationToken cancel)
    {
        for (var i = _files.Count - 1; i >= 0; i--)
        {
            var file = _files[i];
            file.ForgetSuperseded();
            if (file.Phase == ReadPhase.Resuming || !IsOver(file)) continue;
            if (file.HoldsLines) await file.ReleaseAsync(cancel);
            else if (file.IsDurable() && TryFinish(file))
            {
                _files.RemoveAt(i);
                file.Close();
            }
        }

        if (path.IsArchive) Finished.PruneTo(ArchivesRemembered);
        if (path.IsArchive || Finished.IsEmpty) return;
        // The newest generation that has a stored position, and so would be known after a restart.
        var newest = _files.Where(file => !file.IsDiscarded && path.Setting.Positions.Find(file.Key) is not null)
            .MaxBy(file => file.Sequence);
        if (newest is not null) Finished.Prune(newest);
    }

    /// <summary>Returns, once, the position of a file that another tail has handed over to this one.</summary>
    public SourcePosition? TakeHandedOver() => Interlocked.Exchange(ref _handedOver, null);

    SourceKey IFileSuccessor.CreateKey() => path.KeyOf(Interlocked.Increment(ref _sequence));

    void IFileSuccessor.TakeOver(SourcePosition position)
    {
        Volatile.Write(ref _handedOver, position);
        watch.OnChange(FileChange.Name);
    }

    public void Dispose()
    {
        foreach (var file in _files) file.Dispose();
        _files.Clear();
    }

    /// <summary>Sorts files from oldest to newest. An archive's modification time may be that of its compression, so an
    /// archive is put before all plain files that still existed when it was created.</summary>
    private static void SortByAge(List<Generation> files)
    {
        files.Sort((a, b) => Siblings.CompareAge(a.File.Facts, b.File.Facts));
        var archives = files.FindAll(file => file.File.IsCompressed);
        files.RemoveAll(file => file.File.IsCompressed);
        foreach (var archive in archives)
        {
            var next = files.FindIndex(file => !file.File.IsCompressed
                && (file.File.Facts.Links > 0 || file.File.Facts.Changed > archive.File.Facts.Born));
            files.Insert(next < 0 ? files.Count : next, archive);
        }
    }

    private long GetBirth(long sequence, in ReadPart read) =>
        _files.Find(file => file.Sequence == sequence)?.Born ?? read.Place.Born;

    private bool TryFinish(Generation file)
    {
        if (file.IsDiscarded)
        {
            path.Setting.Positions.Forget(file.Key);
            return true;
        }

        if (!file.TryHandOver(path.Setting.Owners) || !file.TryFinish(out var read)) return false;
        if (!file.IsGone && !file.IsHandedOver && !file.File.IsCompressed) path.Setting.Closed.Add(path, file, read);
        Finished.Add(read, file.Sequence, file.IsGone, isDeleted: file.File.Facts.Links == 0);
        return true;
    }

    /// <summary>Whether the tail has stopped waiting for more lines in the file.</summary>
    private bool IsOver(Generation file)
    {
        var timings = path.Setting.Timings;
        if (file.IsGone) return true;
        if (!file.IsAtEnd) return false;
        var quiet = file.File.Facts.Links == 0 ? timings.UnlinkedQuiet : timings.RenamedQuiet;
        if (file.IsReplaced) return path.IsOver(quiet, file.ChangedAt);
        return file.File.Content is { IsComplete: true, IsResting: true }
            && path.IsOver(timings.PartialQuiet, file.ChangedAt);
    }
}
