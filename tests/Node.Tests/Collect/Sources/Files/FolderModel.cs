using Weir.Node.Collect.Sources.Files.Tailing;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A program with its log, a rotator, and neighbours that look alike; knows which lines must come.</summary>
/// <remarks>Each content begins with the same banner. No content is the banner alone: nobody could tell such files
/// apart.</remarks>
internal sealed class FolderModel
{
    private static readonly string[] Neighbours = ["a-debug.log", "a-2.log", "a.log.trace", "ab.log"];

    private readonly FileSourceFixture _files;
    private readonly Random _random;
    private readonly string _folder;
    private readonly string[] _banner;
    private readonly bool _keepsTimes;
    private readonly bool _compresses;
    private readonly bool _shreds;
    private readonly string _rotatedLog;
    private int _contentStart; // the first of the lines that are in the log now
    private int _renamed; // the number of the last rotated file that the program had open
    private int _compressed;
    private int _rotated;

    public FolderModel(FileSourceFixture files, Random random)
    {
        (_files, _random) = (files, random);
        (_compresses, _keepsTimes) = (random.Next(2) == 0, random.Next(2) == 0);
        var isLinked = random.Next(2) == 0;
        (_folder, Target) = isLinked ? ("real/", "link.log") : ("", "a.log");
        _shreds = _keepsTimes && random.Next(2) == 0;
        _rotatedLog = random.Next(3) == 0 ? _folder + "old/a.log" : Log;
        Directory.CreateDirectory(files.PathOf(_folder + "old"));
        Steps.Add($"{Target} to {_rotatedLog}, keeps times: {_keepsTimes}, shreds: {_shreds}");
        if (isLinked) File.CreateSymbolicLink(files.PathOf(Target), Log);
        var date = FileSourceFixture.FormatTime();
        _banner = [.. Enumerable.Range(0, random.Next(3) * random.Next(30)).Select(i => $"{date} plugin {i,29}")];
        foreach (var neighbour in Neighbours) files.Write(_folder + neighbour, Text(_banner));
        Begin();
    }

    /// <summary>The path that is collected.</summary>
    public string Target { get; }

    /// <summary>All that was written to the log, in this order.</summary>
    public List<string> Lines { get; } = [];

    public List<string> Steps { get; } = [];

    /// <summary>The lines that were written to a file after its rotation.</summary>
    public List<string> LateLines { get; } = [];

    /// <summary>The indexes of the <see cref="Lines"/> that no file has any more.</summary>
    public HashSet<int> Destroyed { get; } = [];

    public int Replacements { get; private set; }

    public bool HasOldFolder => _rotatedLog != Log;

    public string Log => _folder + "a.log";

    /// <summary>Takes a step that destroys no unread line.</summary>
    /// <param name="isRead">All lines are durable, so rotated files may be overwritten and removed.</param>
    public void Step(bool isRead)
    {
        Action[] harmless = [Append, Append, WriteNeighbours, Rename, CopyAndEmpty, ReplaceWithLongerCopy];
        if (_compresses) harmless = [.. harmless, CompressOldest, RotateAndCompress];
        // Rotators compress the oldest file first, so none leaves a plain a.log.old behind.
        Action copy = _compresses ? CopyAndEmpty : CopyOverAndEmpty;
        Take(isRead ? [.. harmless, copy, copy, RemoveRotated] : harmless);
    }

    /// <summary>Takes one of these steps.</summary>
    public void Take(params Action[] steps)
    {
        var step = steps[_random.Next(steps.Length)];
        Steps.Add(step.Method.Name);
        step();
    }

    public void Append() => _files.Write(Log, NextLines([]));

    public void Rename()
    {
        _files.Move(Log, NextName());
        _renamed = _rotated;
        Begin();
    }

    public void WriteAnew()
    {
        Destroyed.UnionWith(Enumerable.Range(_contentStart, Lines.Count - _contentStart));
        Begin();
    }

    public void RemoveAndBegin()
    {
        File.Delete(_files.PathOf(Log));
        WriteAnew();
    }

    /// <summary>A worker of the program has not reopened its log yet.</summary>
    public void WriteLate()
    {
        if (_renamed <= _compressed) return;
        LateLines.Add($"late {LateLines.Count}");
        _files.Write($"{_rotatedLog}.{_renamed}", LateLines[^1] + "\n");
    }

    /// <summary>All workers reopen their log.</summary>
    public void EndLateWrites() => _renamed = 0;

    public void ReplaceWithLongerCopy()
    {
        Replacements++;
        _files.Replace(Log, _files.Read(Log) + NextLines([]), keepsTime: false);
    }

    /// <summary>A job replaces the log with a report without dates, which starts like its last report.</summary>
    public void PrintReport(int errors)
    {
        string[] report = [.. Enumerable.Range(0, errors).Select(number => $"backup {number} is missing")];
        _contentStart = Lines.Count;
        Lines.AddRange(report);
        if (_random.Next(2) == 0) File.Delete(_files.PathOf(Log));
        _files.Replace(Log, Text(report), keepsTime: false);
    }

    public void AppendPastResumePoints()
    {
        while (new FileInfo(_files.PathOf(Log)).Length < 3 * ResumePoints.StepBytes) Append();
    }

    /// <summary>A power failure takes lines that were read, and the program writes on.</summary>
    /// <returns>The old lines that are left.</returns>
    public string[] LoseTail()
    {
        var left = _files.Read(Log).Split('\n')[..^_random.Next(2, 40)];
        _files.Rewrite(Log, Text(left) + NextLines([]));
        return left;
    }

    private void WriteNeighbours()
    {
        foreach (var neighbour in Neighbours) _files.Write(_folder + neighbour, $"secret of {neighbour}\n");
    }

    private void CopyAndEmpty()
    {
        _files.Rewrite(NextName(), _files.Read(Log));
        Begin();
    }

    private void CompressOldest()
    {
        if (_compressed < _rotated)
            _files.Compress($"{_rotatedLog}.{++_compressed}", _keepsTimes, _shreds ? _random : null);
    }

    private void RotateAndCompress()
    {
        Append();
        if (_random.Next(2) == 0) Rename();
        else CopyAndEmpty();
        while (_compressed < _rotated) CompressOldest();
    }

    private void CopyOverAndEmpty()
    {
        Append();
        _files.Rewrite(Log + ".old", _files.Read(Log));
        Begin();
    }

    private void RemoveRotated()
    {
        for (var number = 1; number <= _rotated; number++)
        {
            var name = number <= _compressed ? $"{_rotatedLog}.{number}.gz" : $"{_rotatedLog}.{number}";
            if (_shreds && File.Exists(_files.PathOf(name))) _files.Shred(name, _random);
            File.Delete(_files.PathOf(name));
        }

        _compressed = _rotated;
    }

    private void Begin()
    {
        _contentStart = Lines.Count;
        _files.Rewrite(Log, NextLines(_banner));
    }

    private string NextName() => $"{_rotatedLog}.{++_rotated}";

    private string NextLines(string[] before)
    {
        var count = 1 + (_random.Next(2) * _random.Next(40));
        string[] lines =
        [
            .. before,
            .. Enumerable.Range(Lines.Count, count)
                .Select(line => $"{FileSourceFixture.FormatTime()} {new string('x', _random.Next(40))} {line}"),
        ];
        Lines.AddRange(lines);
        return Text(lines);
    }

    private static string Text(string[] lines) => string.Concat(lines.Select(line => line + "\n"));
}
