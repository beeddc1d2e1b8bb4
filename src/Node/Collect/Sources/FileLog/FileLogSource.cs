using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Node.Collect.Sources.FileLog.Records;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary><c>otelcol.receiver.filelog</c>: a <see cref="FileSource"/> finds and follows the files, and a
/// <see cref="RecordReceiver"/> makes log records of their lines.</summary>
internal sealed class FileLogSource : Component<FileLogOptions>, IFileRestarts, IProgressSource
{
    /// <summary>How long a first run looks for files that were rotated between Alloy's stop and its start.</summary>
    private static readonly TimeSpan HandoverTime = TimeSpan.FromMinutes(1);

    private readonly ISourcePositions _positions;
    private readonly FileSource _files;
    private readonly RecordReceiver _records;
    private readonly long _createdAt;
    private readonly bool _isFirstRun;
    private FirstStart? _first;
    private AlloyOffsets? _alloy;

    public FileLogSource(IComponentHost host, ISourcePositions positions, FileWatches watches)
        : base(host)
    {
        _positions = positions;
        _files = new FileSource(host, positions, watches);
        _records = new RecordReceiver(host);
        _createdAt = Time.GetTimestamp();
        _isFirstRun = !positions.List(Id).Any(position => FileKeys.GetReader(position).Path.Length > 0);
    }

    public override object Status => _files.Status;

    public bool TryRestart(string path, bool atEnd) => _files.TryRestart(path, atEnd);

    public SourceProgress ReadProgress() => ((IProgressSource)_files).ReadProgress();

    public override Task RunAsync(CancellationToken cancel) => _files.RunAsync(cancel);

    public override void Reloaded() => _files.Reloaded();

    public override async ValueTask DisposeAsync()
    {
        await _files.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(FileLogOptions options, CancellationToken cancel)
    {
        var plan = new RecordPlan(
            new OperatorList(options.Operators, Time), options.FileAttributes, !options.KeepsLeadingSpace,
            !options.KeepsTrailingSpace, (int)Math.Min(options.RecordSizeMax.Bytes, RecordPlan.BytesLimit));
        var createJoiner = ChooseJoiner(options, plan.Operators);
        _records.Setting = new RecordSetting(
            plan, plan.Operators.Recombines ? () => new RecombineJoiner(createJoiner(), plan) : createJoiner,
            options.Output);
        _alloy ??= ReadAlloyOffsets(options);
        return _files.ApplyAsync((object)Translate(options), cancel);
    }

    private static Func<LineJoiner> ChooseJoiner(FileLogOptions options, OperatorList operators)
    {
        if (operators.Container is { } container) return () => new ContainerJoiner(container);
        var joiner = options.Multiline is not { } multiline ? new LineJoiner() : new MultilineJoiner(
            GoRegex.Compile(multiline.Pattern), multiline.Start.Length > 0, multiline.OmitsPattern, options.FlushAfter);
        return () => joiner; // both joiners are stateless, so files can share them
    }

    private FileSourceOptions Translate(FileLogOptions options)
    {
        var excluded = options.Exclude.Select(GlobPattern.ParseExclusion).ToList();
        var isPacked = options.Compression == FileLogOptions.Gzip;
        var first = options.StartAt == FileLogStart.End ? GetFirstStart(options) : null;
        return new FileSourceOptions
        {
            Targets =
                [.. options.Include.Select(glob => new Dictionary<string, string> { [FileMatcher.PathLabel] = glob })],
            ForwardTo = [_records],
            Encoding = options.EncodingName,
            Decompression =
                isPacked ? new DecompressionOptions { Enabled = true, Format = CompressionFormat.Gzip } : null,
            FileWatch = new FileWatchOptions
            {
                MinPollFrequency = options.PollInterval, MaxPollFrequency = options.PollInterval,
            },
            FileMatch = new FileMatchOptions { Enabled = true, IgnoreOlderThan = options.ExcludeOlderThan },
            IsExcluded = path => excluded.Exists(glob => glob.Matches(path)),
            FindStart = path => FindAlloyStart(path, isPacked) ?? first?.FindStart() ?? default,
            FlushAfter = isPacked ? null : options.FlushAfter,
            FlushesClosed = false, // force_flush_period decides alone
        };
    }

    private AlloyOffsets? ReadAlloyOffsets(FileLogOptions options)
    {
        var file = (options.Storage as FileStorage)?.Files.FindOffsets(Id);
        try
        {
            return file is null ? null : AlloyOffsets.Read(file);
        }
        catch (IOException failed)
        {
            Log.Write(_isFirstRun ? LogSeverity.Warn : LogSeverity.Debug, Id,
                "cannot read Alloy's offsets: a file without a position in the spool is read from start_at",
                new LogField("file", file), new LogField("reason", failed.Message));
            return null;
        }
    }

    private StartAt? FindAlloyStart(string path, bool isPacked)
    {
        var isHandover = _isFirstRun && !isPacked && Time.GetElapsedTime(_createdAt) < HandoverTime;
        return _alloy?.FindStart(path, isPacked) ?? (isHandover ? _alloy?.FindRotatedStart(path) : null);
    }

    private FirstStart GetFirstStart(FileLogOptions options)
    {
        var patterns = string.Join('\n', options.Include.Concat(options.Exclude.Select(glob => $"!{glob}")));
        if (_first?.Patterns != patterns)
            _first = new FirstStart(Id, patterns, _positions, Time, followsAlloy: _first is null && _alloy is not null);
        return _first;
    }
}
