using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Plays rounds of a <see cref="FolderModel"/> against a file source. After each round, every line that is
/// still in a file has arrived once and in order, a destroyed line has arrived or is reported, and a loss is reported
/// only if a line is missing.</summary>
internal sealed class FolderTrial : IAsyncDisposable
{
    private const int Rounds = 20;

    /// <summary>Each error may restart the tail, with a delay that doubles.</summary>
    private const int ErrorsMax = 3;

    private readonly Random _random;
    private readonly FileSourceFixture _files;
    private readonly FolderModel _model;
    private readonly bool _hasInotify;
    private readonly List<string> _durable = []; // of earlier runs
    private int _errorsLeft;
    private int _linesChecked;
    private int _arrivalsChecked;
    private int _gaps;

    public FolderTrial(int seed)
    {
        _random = new Random(seed);
        _hasInotify = seed % 3 == 0;
        _errorsLeft = seed % 4 >= 2 ? ErrorsMax : 0;
        _files = new FileSourceFixture(_hasInotify);
        _files.Timings = _files.Timings with
        {
            RenamedQuiet = TimeSpan.FromMinutes(_random.Next(2) * 5),
            Recheck = _errorsLeft > 0 ? TimeSpan.FromMilliseconds(300) : _files.Timings.Recheck,
        };
        if (seed % 2 == 1) _files.FileSystem.Delay = CreateDelay(new Random(seed));
        _model = new FolderModel(_files, _random);
    }

    /// <summary>The documented cases in which Weir cannot know whether lines are missing.</summary>
    private enum BlindSpot
    {
        None,

        /// <summary>A quiet file was written to and truncated before Weir looked. Nothing is reported.</summary>
        QuietTruncation,

        /// <summary>The file was replaced while Weir was stopped. That counts as a loss.</summary>
        ReplacedWhileStopped,
    }

    public string History => $"inotify: {_hasInotify}, closes files: {ClosesFiles}, {string.Join(' ', _model.Steps)}"
        + $"\nlast error: {_files.FileSystem.FailedAt}";

    private bool ClosesFiles => _files.Timings.RenamedQuiet == TimeSpan.Zero;

    private IEnumerable<string> Arrived => _durable.Concat(_files.Receiver.Texts);

    private FileFacts Log => FileFacts.TryRead(_files.PathOf(_model.Log), out var facts, out _) ? facts : default;

    public async Task PlayAsync()
    {
        await _files.StartAsync(_model.Target);
        await CheckAsync(BlindSpot.None);
        var reportRound = _random.Next(Rounds);
        var powerFailureRound = _random.Next(Rounds);
        for (var round = 0; round < Rounds; round++)
        {
            _model.Steps.Add($"\n{round}:");
            if (round == reportRound) await RepeatReportAsync();
            if (round == powerFailureRound) await LoseTailAsync();
            await CheckAsync(await PlayRoundAsync());
        }
    }

    public ValueTask DisposeAsync() => _files.DisposeAsync();

    /// <summary>Stalls some calls for about as long as a step of the model takes, so that steps overtake the
    /// source between any two of its calls.</summary>
    private static Action CreateDelay(Random random) => () =>
    {
        lock (random)
            if (random.Next(40) == 0) Monitor.Wait(random, random.Next(1, 12));
    };

    private async Task<BlindSpot> PlayRoundAsync()
    {
        var isBlocked = _random.Next(4) == 0;
        var isStopped = _random.Next(3) == 0;
        // Weir only searches an olddir once it has followed a file that it knew into it.
        var isSearched = !_model.HasOldFolder
            || _files.Positions.Durable.Any(position => PathRecord.Parse(position)?.OldFolder is not null);
        var destroys = _random.Next(4) == 0 && isSearched;
        var lastRead = Log.Modified;
        var replacements = _model.Replacements;
        if (isBlocked) await BlockAsync();
        if (isStopped) await StopAsync();
        // A closed file is only watched with inotify, and until Weir stops.
        if (ClosesFiles && !_hasInotify) _model.EndLateWrites();
        if (_random.Next(4) == 0 && _errorsLeft-- > 0)
        {
            _model.Steps.Add("error");
            _files.FileSystem.FailCall(1 + _random.Next(_random.Next(100)));
        }

        var isLate = !destroys && _random.Next(6) == 0;
        if (destroys && !isBlocked && _random.Next(2) == 0) _model.Take(_model.Append);
        if (destroys) _model.Take(_model.WriteAnew, _model.RemoveAndBegin);
        else if (isLate) _model.Take(_model.WriteLate);
        else _model.Step(isRead: !isBlocked && isSearched);
        for (var steps = _random.Next(3); steps > 0; steps--) StepOn();
        if (isStopped)
        {
            _model.Steps.Add("start");
            await _files.StartAsync(_model.Target);
        }

        _files.Receiver.Reopen();
        // A start in the middle of copytruncate would find two equal copies of a replaced file, and read both.
        var mayCopy = !isStopped || replacements == _model.Replacements;
        if (_random.Next(3) == 0) // a step overtakes the start, or the catching up
        {
            if (mayCopy) StepOn();
            else _model.Take(_model.Append, _model.Rename, _model.ReplaceWithLongerCopy);
        }

        if (!destroys || isBlocked) return BlindSpot.None;
        if (isStopped) return BlindSpot.ReplacedWhileStopped;
        return Log.Modified - lastRead >= UnixNanoseconds.PerSecond ? BlindSpot.QuietTruncation : BlindSpot.None;

        // A late line is only a note if its closed file is compressed before Weir has opened it again.
        void StepOn()
        {
            if (isLate && ClosesFiles) _model.Take(_model.Append, _model.Rename);
            else _model.Step(isRead: false);
        }
    }

    private async Task RepeatReportAsync()
    {
        var errors = 0;
        for (var run = 0; run < 3; run++)
        {
            var isStopped = run > 0 && _random.Next(2) == 0;
            if (isStopped) await StopAsync();
            errors += _random.Next(1, 10);
            _model.Steps.Add("report");
            _model.PrintReport(errors);
            if (isStopped) await _files.StartAsync(_model.Target);
            await CheckAsync(BlindSpot.None);
        }

        _model.Take(_model.Rename);
        await CheckAsync(BlindSpot.None);
    }

    /// <summary>Only here may lines arrive twice: those between the last resume point and the cut.</summary>
    private async Task LoseTailAsync()
    {
        _model.Take(_model.AppendPastResumePoints);
        await CheckAsync(BlindSpot.None);
        await _files.UntilPointsAsync(_model.Log);
        await StopAsync();
        _model.Steps.Add("power failure");
        var left = _model.LoseTail();
        await _files.StartAsync(_model.Target);
        await _files.Receiver.UntilLineAsync(_model.Lines[^1]);

        var repeated = _files.Receiver.Texts.TakeWhile(line => left.Contains(line)).ToList();
        Assert.Equal(left.TakeLast(repeated.Count), repeated);
        Assert.InRange(repeated.Sum(line => line.Length), 0, ResumePoints.StepBytes);
        _arrivalsChecked += repeated.Count;
        await CheckAsync(BlindSpot.None);
    }

    /// <summary>Leaves a batch with the destination, and a backlog that the source has seen.</summary>
    private async Task BlockAsync()
    {
        var waiting = _files.Receiver.WaitingCount;
        _model.Steps.Add("block");
        _files.Receiver.Close();
        _model.Append();
        await _files.Receiver.UntilAsync(() => _files.Receiver.WaitingCount > waiting, "a send that waits");
        _model.Take(_model.Append, _model.Rename);
        var log = Log;
        await _files.UntilShownAsync("the backlog", one => one.Inode == log.Identity.Inode && one.Size == log.Size);
    }

    private async Task StopAsync()
    {
        _model.Steps.Add("stop");
        if (ClosesFiles) _model.EndLateWrites();
        await _files.StopAsync();
        _durable.AddRange((await _files.KillAsync()).Select(line => line.Line));
    }

    private async Task CheckAsync(BlindSpot blindSpot)
    {
        await _files.Receiver.UntilAsync(
            () => Arrived.Contains(_model.Lines[^1]) && !_model.LateLines.Except(Arrived).Any(), "the last lines");
        _files.FileSystem.FailCall(0);
        await _files.UntilShownAsync("the end of the log", state => state.Position == Log.Size);
        var missing = CountMissing();
        var notes = new List<LedgerNote>();
        _files.Host.Events.Ledger.TakeTo(notes);
        var isLoss = notes.Exists(note => note.Outcome == "missed: file_removed");
        var gaps = _files.ReadProgress().Faults.Where(fault => fault.Code == "source.gap").Sum(gap => gap.More + 1);
        var isReported = isLoss || gaps > _gaps || _files.States[0].Hint is not null;
        _gaps = gaps;

        if (missing > 0) Assert.True(isReported || blindSpot == BlindSpot.QuietTruncation, "a loss is not reported");
        else Assert.True(!isLoss || blindSpot == BlindSpot.ReplacedWhileStopped, "a loss is invented");
    }

    /// <summary>Compares the lines of this round from the last one back, because banners repeat.</summary>
    private int CountMissing()
    {
        var isLate = Arrived.ToLookup(_model.LateLines.Contains);
        Assert.Equal(_model.LateLines, isLate[true]);
        var arrived = new Stack<string>(isLate[false].Skip(_arrivalsChecked));
        _arrivalsChecked += arrived.Count;
        var missing = 0;
        for (var line = _model.Lines.Count - 1; line >= _linesChecked; line--)
        {
            if (arrived.TryPeek(out var last) && last == _model.Lines[line]) arrived.Pop();
            else if (_model.Destroyed.Contains(line)) missing++;
            else Assert.Fail($"line {line} is \"{last}\", not \"{_model.Lines[line]}\"");
        }

        _linesChecked = _model.Lines.Count;
        Assert.True(arrived.Count == 0, $"{arrived.Count} lines too many, the last: {arrived.FirstOrDefault()}");
        return missing;
    }
}
