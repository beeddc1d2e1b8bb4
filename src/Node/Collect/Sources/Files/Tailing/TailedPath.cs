using System.Text.Json.Serialization;
using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The shared state of one tailed path: requests from its component, and the status and faults that it
/// reports.</summary>
internal sealed class TailedPath
{
    private readonly int _slot;
    private readonly Lock _showing = new();
    private (ulong Inode, long Position, long Size, int Pending) _progress;
    private LabelSet _labels;
    private bool _isRetiring;
    private volatile FileRestart _restart;
    private Fault? _problem;
    private Fault? _damage;
    private Fault? _obstacle;
    private Fault? _readError;
    private (Fault Fault, long At)? _doubt;
    private volatile Skip? _skip;
    private volatile Withheld? _withheld;
    private long _passed, _unread, _deleted;
    private ClosedFile? _reopen;

    /// <param name="slot">Distinguishes several tails of one path that have different labels. Usually 0.</param>
    public TailedPath(FileTailSetting setting, string name, int slot, LabelSet labels)
    {
        _slot = slot;
        _labels = labels;
        Setting = setting;
        Name = name;
        Hangs = new HangWatch(setting.Time);
        Perishable = new PerishableFiles(setting.Positions);
        Counters = setting.Metrics.For(name);
    }

    public FileTailSetting Setting { get; }

    public LogFileSystem FileSystem => Setting.FileSystem;

    public string Name { get; }

    public (string Path, int Slot) Reader => (Name, _slot);

    public SourceKey RecordKey => PathRecord.GetKey(Setting.Component, Name, _slot);

    public SourceKey PointsKey => ResumePoints.GetKey(Setting.Component, Name, _slot);

    public FileCounters Counters { get; }

    /// <summary>Whether the component is configured to decompress its files.</summary>
    public bool IsArchive => Setting.Decompression is not null;

    /// <summary>The state for the admin API. It is built on demand, because reads are far more frequent than
    /// queries.</summary>
    public FileTailState State
    {
        get
        {
            lock (_showing)
            {
                var (inode, position, size, pending) = _progress;
                return new(Name, Labels.ToString(), inode, position, size, pending, Problem?.Message)
                {
                    Hint = Hint?.Message,
                };
            }
        }
    }

    /// <summary>Why the path cannot be read, or null if it can.</summary>
    public Fault? Problem { get; private set; }

    /// <summary>A warning about a path that is readable, such as a wrong encoding. Null if there is none.</summary>
    public Fault? Hint { get; private set; }

    /// <summary>Why lines may be missing, and what to do. Null if there is no recent doubt.</summary>
    public Fault? Doubt => _doubt is var (fault, at) && !IsOver(Setting.Timings.DoubtHint, at) ? fault : null;

    /// <summary>A note about lines that were recently skipped on weak evidence, or null. Thread-safe.</summary>
    public Fault? SkipNote
    {
        get
        {
            var skip = _skip;
            if (skip is null || IsOver(Setting.Timings.DoubtHint, skip.At)) return null;
            return FileFaults.CopyAssumed.Create(Name).With("bytes", skip.Bytes);
        }
    }

    /// <summary>A fault about an excluded file that was recently left unread, or null. Thread-safe.</summary>
    public Fault? ExclusionFault
    {
        get
        {
            var withheld = _withheld;
            if (withheld is null || IsOver(Setting.Timings.DoubtHint, withheld.At)) return null;
            var fault = FileFaults.RotatedExcluded.Create(Name).With("rotated", withheld.Path);
            return fault with { Level = withheld.IsLikely ? FaultLevel.Warning : FaultLevel.Note };
        }
    }

    /// <summary>Whether the last search for the path's files failed, and has to be repeated.</summary>
    public bool HasObstacle => _obstacle is not null;

    /// <summary>Null if the reader has caught up.</summary>
    public UnreadData? Unread
    {
        get
        {
            if (Volatile.Read(ref _unread) <= 0) return null;
            lock (_showing) return new(_slot == 0 ? Name : $"{Name} ({_slot + 1})", _passed, _unread, UnreadUnit.Bytes);
        }
    }

    /// <summary>Bytes of deleted files that wait for the pipeline, and that a stop would lose.</summary>
    public long DeletedBytes
    {
        get => Volatile.Read(ref _deleted);
        set => Volatile.Write(ref _deleted, value);
    }

    /// <summary>When a read last succeeded, in Unix nanoseconds, or 0 if none has.</summary>
    public long ReadAt { get; private set; }

    public HangWatch Hangs { get; }

    public PerishableFiles Perishable { get; }

    public long UnixNow => UnixNanoseconds.Of(Setting.Time.GetUtcNow());

    public LabelSet Labels
    {
        get => Volatile.Read(ref _labels);
        set => Volatile.Write(ref _labels, value); // applies from the next batch on
    }

    /// <summary>Whether the path is no longer a target. Open files are then read to their end, and no new file at the
    /// path is opened.</summary>
    public bool IsRetiring
    {
        get => Volatile.Read(ref _isRetiring);
        set => Volatile.Write(ref _isRetiring, value);
    }

    /// <summary>Whether an operator's request to move the read position is pending.</summary>
    public bool IsRestartAsked => _restart != FileRestart.None;

    public void AskRestart(FileRestart where) => _restart = where;

    public FileRestart TakeRestart() => Interlocked.Exchange(ref _restart, FileRestart.None);

    public void AskReopen(ClosedFile file) => Volatile.Write(ref _reopen, file);

    public ClosedFile? TakeReopen() => Interlocked.Exchange(ref _reopen, null);

    public SourceKey KeyOf(long sequence) => FileKeys.Of(Setting.Component, Name, _slot, sequence);

    public bool IsOver(TimeSpan period, long since) => Setting.Time.GetElapsedTime(since) >= period;

    /// <param name="newest">The newest open file, or null if there is none.</param>
    /// <param name="size">The size of the newest file.</param>
    /// <param name="position">The offset after the last line that was sent.</param>
    /// <param name="pending">The number of older files that are still open.</param>
    public void Show(OpenedFile? newest, long size, long position, int pending)
    {
        lock (_showing) _progress = newest is null ? default : (newest.Identity.Inode, position, size, pending);
        if (newest is null) return;
        Counters.FileBytes.Set(size);
        // Set the read offset even if nothing was read since the start, because alerts compute the lag from it and the
        // file size.
        Counters.ReadBytes.Set(position);
    }

    public void ShowUnread(long bytes) => Volatile.Write(ref _unread, bytes);

    /// <summary>Records that a read has succeeded, and that the pipeline has accepted its lines, if there were
    /// any.</summary>
    public void NotePassed(long bytes)
    {
        lock (_showing) (_passed, ReadAt) = (_passed + bytes, UnixNow);
        if (_readError is not null) ReportReadError(null);
    }

    /// <param name="error">Why an open file cannot be read. The next successful read clears it.</param>
    public void ReportReadError(Fault? error)
    {
        _readError = error;
        Report(_problem);
    }

    /// <summary>Shows the state of a file that was read to its end and closed.</summary>
    public void ShowFinished(in ReadPart read)
    {
        lock (_showing) _progress = (read.Place.Identity.Inode, read.Offset, read.Offset, 0);
    }

    /// <param name="hint">As in <see cref="FileTailState.Hint"/>.</param>
    public void ShowHint(Fault? hint)
    {
        if (hint == Hint) return;
        Hint = hint;
        Setting.ProblemChanged.Pulse();
    }

    /// <param name="damage">Why the compressed file cannot be read to its end, or null to clear the fault.</param>
    public void ReportDamage(FaultKind? damage)
    {
        _damage = damage?.Create();
        Report(_problem);
    }

    /// <param name="obstacle">Why a search for the path's files failed, or null if it succeeded.</param>
    public void ReportObstacle(Fault? obstacle)
    {
        _obstacle = obstacle;
        Report(_problem);
    }

    /// <param name="doubt">As in <see cref="Doubt"/>.</param>
    public void ReportDoubt(Fault doubt)
    {
        if (doubt == Doubt) return;
        _doubt = (doubt, Setting.Time.GetTimestamp());
        Warn("lines of a file may be missing", new LogField("reason", doubt.Message));
        ShowHint(doubt);
    }

    /// <summary>Reports that the first bytes of a new file at the path were skipped because the old file had them. Only
    /// skips on weak evidence are reported.</summary>
    public void ReportSkip(SkipEvidence evidence, long bytes)
    {
        if (evidence is not (SkipEvidence.PreservedTime or SkipEvidence.AscendingDates)) return;
        // Log the skip, because the note does not survive a restart. Do not log again while the note is shown, because
        // rsync causes a skip at every transfer.
        if (SkipNote is null)
        {
            Setting.Events.Log.Write(LogSeverity.Info, Setting.Component,
                "a file starts with lines that were already read; skipping them",
                new LogField("path", Name), new LogField("bytes", bytes));
        }

        _skip = new Skip(bytes, Setting.Time.GetTimestamp());
    }

    /// <param name="file">The path of a file whose verdict is <see cref="FileVerdict.Excluded"/>.</param>
    /// <param name="isLikely">Whether the file is probably a rotated file, and not another log.</param>
    public void ReportExcluded(string file, bool isLikely)
    {
        if (_withheld?.Path == file || (!isLikely && ExclusionFault?.Level == FaultLevel.Warning)) return;
        _withheld = new Withheld(file, Setting.Time.GetTimestamp(), isLikely);
        Setting.Events.Log.Write(isLikely ? LogSeverity.Warn : LogSeverity.Info, Setting.Component,
            "an excluded file may be a rotated file of a log; it is not read",
            new LogField("path", Name), new LogField("excluded", file));
    }

    /// <summary>Applies <see cref="LossRules"/> to a file in which reading cannot continue, and reports the
    /// verdict.</summary>
    /// <param name="read">The part that was read, or null if nothing was.</param>
    public LossVerdict Review(in LossEvidence evidence, ReadPart? read = null)
    {
        var verdict = LossRules.Decide(evidence);
        if (verdict == LossVerdict.Doubt) ReportDoubt(FileFaults.TruncatedWhileDown.Create());
        else if (verdict == LossVerdict.Gap)
        {
            var now = UnixNow;
            var from = Math.Clamp(read?.Place.Modified ?? now, 0, now);
            Setting.Gaps.Add(Name, UnixNanoseconds.ToTime(from), UnixNanoseconds.ToTime(now));
        }
        else if (verdict == LossVerdict.Loss)
        {
            // The number of lost lines is unknown, so the ledger counts one for each file.
            Counters.FilesLost.Increment();
            Setting.Events.Ledger.Missed(Setting.Component, "file_removed", lines: 1);
            Warn("a tracked file is gone; any lines written after the last read were not collected",
                new LogField("read_to", read?.Offset ?? 0));
        }

        return verdict;
    }

    /// <param name="problem">Why the path cannot be read, or null to clear the problem.</param>
    public void Report(Fault? problem)
    {
        _problem = problem;
        // A file that disappeared together with its target is not a problem.
        problem = IsRetiring ? null : _obstacle ?? problem ?? _readError ?? _damage;
        if (problem?.Kind == FileFaults.Denied)
            problem = FileDenial.AddGroup(problem, problem["rotated"].Length > 0 ? problem["rotated"] : Name);
        if (problem == Problem) return;
        Problem = problem;
        Setting.ProblemChanged.Pulse();
        if (problem is not null) Warn("cannot read file", new LogField("reason", problem.Message));
    }

    public void Warn(string text, params ReadOnlySpan<LogField> fields) => Setting.Events.Log.Write(
        LogSeverity.Warn, Setting.Component, text, [new LogField("path", Name), .. fields]);

    private sealed record Skip(long Bytes, long At);

    private sealed record Withheld(string Path, long At, bool IsLikely);
}

/// <summary>The position to which an operator wants to move a file's reader.</summary>
internal enum FileRestart
{
    /// <summary>No change was requested.</summary>
    None,
    AtStart,
    AtEnd,
}

/// <summary>One file of a component, as the admin endpoint shows it.</summary>
/// <param name="Labels">The labels of the file's stream.</param>
/// <param name="Position">The byte offset after the last line that was sent.</param>
/// <param name="Size">The size of the file in bytes.</param>
/// <param name="Pending">Older files of the path that are still open.</param>
/// <param name="Problem">Why the file cannot be read, and the remedy. Null if it can be read.</param>
public sealed record FileTailState(
    string Path, string Labels, ulong Inode, long Position, long Size, int Pending, string? Problem)
{
    /// <summary>Why the file may not be read as the user expects, and the remedy. Null if there is no such
    /// hint.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Hint { get; init; }

    /// <summary>Bytes not read yet.</summary>
    public long Lag => Math.Max(0, Size - Position);
}
