namespace Weir.Node.Tests.Sources.Files;

/// <summary>A program with its log, a rotator, and neighbours that look alike; knows which lines must come.</summary>
/// <remarks>Each content begins with the same banner. No step destroys a line that is not read yet, and no content is
/// the banner alone: nobody could tell such files apart.</remarks>
internal sealed class FolderModel
{
    private static readonly string[] Neighbours = ["a-debug.log", "a-2.log", "a.log.trace", "ab.log"];

    private readonly FileSourceFixture _files;
    private readonly Random _random;
    private readonly string _folder;
    private readonly string[] _banner;
    private readonly bool _keepsTimes;
    private readonly bool _compresses;
    private int _compressed;
    private int _rotated;

    public FolderModel(FileSourceFixture files, Random random)
    {
        (_files, _random) = (files, random);
        (_compresses, _keepsTimes) = (random.Next(2) == 0, random.Next(2) == 0);
        var isLinked = random.Next(2) == 0;
        (_folder, Target) = isLinked ? ("real/", "link.log") : ("", "a.log");
        Directory.CreateDirectory(files.PathOf(_folder));
        if (isLinked) File.CreateSymbolicLink(files.PathOf(Target), Log);
        _banner = [.. Enumerable.Range(0, random.Next(3) * random.Next(30)).Select(i => $"plugin {i,40} is loaded")];
        foreach (var neighbour in Neighbours) files.Write(_folder + neighbour, Text(_banner));
        Begin();
    }

    /// <summary>The path that is collected.</summary>
    public string Target { get; }

    /// <summary>All that must come, in this order.</summary>
    public List<string> Lines { get; } = [];

    public List<string> Steps { get; } = [];

    private string Log => _folder + "a.log";

    /// <param name="isRead">All lines are durable, so files may be overwritten and removed.</param>
    public void Step(bool isRead)
    {
        Action[] harmless = [Append, Append, WriteNeighbours, Rename, CopyAndEmpty];
        if (_compresses) harmless = [.. harmless, CompressOldest, RotateAndCompress];
        // Rotators compress the oldest file first, so none leaves a plain a.log.old behind.
        Action copy = _compresses ? CopyAndEmpty : CopyOverAndEmpty;
        Action[] all = [.. harmless, WriteAnew, WriteAnew, copy, copy, RemoveAndBegin];
        var step = _random.GetItems<Action>(isRead ? all : harmless, 1)[0];
        Steps.Add(step.Method.Name);
        step();
    }

    private void Append() => _files.Write(Log, NextLines([]));

    private void WriteNeighbours()
    {
        foreach (var neighbour in Neighbours) _files.Write(_folder + neighbour, $"secret of {neighbour}\n");
    }

    private void Rename()
    {
        _files.Move(Log, NextName());
        Begin();
    }

    private void CopyAndEmpty()
    {
        _files.Rewrite(NextName(), _files.Read(Log));
        Begin();
    }

    private void CompressOldest()
    {
        if (_compressed < _rotated) _files.Compress($"{Log}.{++_compressed}", _keepsTimes);
    }

    private void RotateAndCompress()
    {
        Append();
        if (_random.Next(2) == 0) Rename();
        else CopyAndEmpty();
        while (_compressed < _rotated) CompressOldest();
    }

    private void WriteAnew() => Begin();

    private void CopyOverAndEmpty()
    {
        Append();
        _files.Rewrite(Log + ".old", _files.Read(Log));
        Begin();
    }

    private void RemoveAndBegin()
    {
        File.Delete(_files.PathOf(Log));
        Begin();
    }

    private void Begin() => _files.Rewrite(Log, NextLines(_banner));

    private string NextName() => $"{Log}.{++_rotated}";

    private string NextLines(string[] before)
    {
        var count = 1 + (_random.Next(2) * _random.Next(40));
        string[] lines =
        [
            .. before,
            .. Enumerable.Range(Lines.Count, count).Select(line => $"{new string('x', _random.Next(40))} {line}"),
        ];
        Lines.AddRange(lines);
        return Text(lines);
    }

    private static string Text(string[] lines) => string.Concat(lines.Select(line => line + "\n"));
}
