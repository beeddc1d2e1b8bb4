using System.Globalization;
using System.IO.Compression;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Support;
using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>A temporary folder and a file source over it, which can be killed and started again.</summary>
public sealed class FileSourceFixture : IAsyncDisposable
{
    private readonly FileWatches _watches;
    private CancellationTokenSource _stop = new();
    private FileSource? _source;
    private Task _run = Task.CompletedTask;

    public FileSourceFixture(bool inotify = true, TimeProvider? time = null)
    {
        Host = new("loki.source.file.test") { Time = time ?? TimeProvider.System };
        Folder = Directory.CreateTempSubdirectory("weir-files-").FullName;
        _watches = new FileWatches(Host.Events.Log, inotify);
    }

    public string Folder { get; }

    public SourceHost Host { get; set; }

    internal FaultyFileSystem FileSystem { get; } = new();

    internal PrivateTmp PrivateTmp { get; set; } = new([]);

    public LinesReceiver Receiver { get; private set; } = new();

    public LedgerPositions Positions { get; private set; } = new();

    /// <summary>Looks of their own are rare, so that a test that passes shows that inotify was heard.</summary>
    public FileTimings Timings { get; set; } = new()
    {
        Recheck = TimeSpan.FromMinutes(5),
        RenamedQuiet = TimeSpan.FromMinutes(5),
        UnlinkedQuiet = TimeSpan.FromMinutes(5),
        PartialQuiet = TimeSpan.FromMilliseconds(100),
        MissingPatience = TimeSpan.Zero,
    };

    public FileSourceOptions Options { get; set; } = new()
    {
        FileWatch = new FileWatchOptions
        {
            MinPollFrequency = TimeSpan.FromMilliseconds(10), MaxPollFrequency = TimeSpan.FromMilliseconds(20),
        },
    };

    /// <summary>Of a <c>loki.process</c> between the source and the receiver; none: there is none.</summary>
    public IReadOnlyList<IStageOptions> Stages { get; set; } = [];

    public IReadOnlyList<FileTailState> States => (IReadOnlyList<FileTailState>)_source!.Status;

    public long UnreadBytes => ((IProgressSource)_source!).ReadProgress().Unread.Sum(one => one.Amount);

    public bool TryRestart(string name, bool atEnd) => _source!.TryRestart(PathOf(name), atEnd);

    public string PathOf(string name) => Path.Combine(Folder, name);

    public static IReadOnlyDictionary<string, string> Target(string path, params (string Name, string Value)[] labels)
    {
        var target = new Dictionary<string, string> { ["__path__"] = path };
        foreach (var (name, value) in labels) target[name] = value;
        return target;
    }

    public static string FormatTime(TimeSpan age = default) => $"{TimeProvider.System.GetUtcNow() - age:s}Z";

    public void Write(string name, string text) => File.AppendAllText(PathOf(name), text);

    /// <summary>Waits until the time that files get has moved on, at most some milliseconds.</summary>
    public void AwaitTick()
    {
        var (probe, now) = (PathOf("tick"), TimeProvider.System.GetUtcNow().UtcDateTime);
        do File.WriteAllText(probe, "");
        while (File.GetLastWriteTimeUtc(probe) <= now);
    }

    /// <summary>As the shell's <c>&gt;</c> does, in the same inode; later than all that was written before.</summary>
    public void Rewrite(string name, string text)
    {
        AwaitTick();
        File.WriteAllText(PathOf(name), text);
    }

    /// <summary>As rsync does: writes a new file, and renames it over the old one.</summary>
    /// <param name="keepsTime">The new file was modified before it was created. A job's report was not.</param>
    public void Replace(string name, string text, bool keepsTime = true)
    {
        if (keepsTime) AwaitTick();
        var written = TimeProvider.System.GetUtcNow().UtcDateTime;
        Rewrite(".partial", text);
        if (keepsTime) File.SetLastWriteTimeUtc(PathOf(".partial"), written);
        File.Move(PathOf(".partial"), PathOf(name), overwrite: true);
    }

    public void Move(string name, string to) => File.Move(PathOf(name), PathOf(to));

    /// <summary>Replaces a file with NAME.gz.</summary>
    /// <param name="keepsTime">As logrotate does, and the kubelet does not.</param>
    /// <param name="noise">Shreds the file before it is deleted.</param>
    public void Compress(string name, bool keepsTime, Random? noise = null)
    {
        AwaitTick();
        using (var archive = new GZipStream(File.Create(PathOf(name + ".gz")), CompressionLevel.Fastest))
            archive.Write(File.ReadAllBytes(PathOf(name)));
        if (keepsTime) File.SetLastWriteTimeUtc(PathOf(name + ".gz"), File.GetLastWriteTimeUtc(PathOf(name)));
        if (noise is not null) Shred(name, noise);
        File.Delete(PathOf(name));
    }

    /// <summary>Overwrites a file in place, up to the end of its last block.</summary>
    public void Shred(string name, Random noise)
    {
        const int blockBytes = 4096;
        AwaitTick();
        using var file = File.OpenHandle(PathOf(name), access: FileAccess.Write, share: FileShare.ReadWrite);
        var bytes = new byte[((RandomAccess.GetLength(file) / blockBytes) + 1) * blockBytes];
        noise.NextBytes(bytes);
        RandomAccess.Write(file, bytes, 0);
        AwaitTick();
    }

    /// <summary>Starts the source on a.log, and kills it when the text is durable.</summary>
    public async Task ReadAndKillAsync(string text)
    {
        Write("a.log", text);
        await StartAsync("a.log");
        await UntilDurableAsync("a.log", text.Length);
        await KillAsync();
    }

    public Task UntilHealthAsync(HealthState state, string text = "") => Host.UntilAsync(
        () => Host.Health is var health && health.State == state
            && health.Message.Contains(text, StringComparison.Ordinal),
        $"{state}: {text}");

    internal async Task<Fault> UntilFaultAsync(string code)
    {
        Fault? found = null;
        await Host.UntilAsync(
            () => (found = Host.Health.Faults.FirstOrDefault(fault => fault.Code == code)) is not null, code);
        return found!;
    }

    internal SourceProgress ReadProgress() => ((IProgressSource)_source!).ReadProgress();

    public double CountLost() => Counter("weir_source_file_files_lost_total", "a.log");

    public string Read(string name) => File.ReadAllText(PathOf(name));

    public async Task StartAsync(params string[] names) =>
        await StartAsync([.. names.Select(name => Target(PathOf(name), ("job", "test")))]);

    public async Task StartAsync(IReadOnlyList<IReadOnlyDictionary<string, string>> targets)
    {
        Positions.Completed = Receiver.Notify;
        _source = new FileSource(Host, Positions, _watches, Timings)
        {
            FileSystem = FileSystem, PrivateTmp = PrivateTmp,
        };
        await ApplyAsync(targets);
        _stop = new CancellationTokenSource();
        _run = Task.Run(() => _source.RunAsync(_stop.Token));
    }

    public async Task ApplyAsync(IReadOnlyList<IReadOnlyDictionary<string, string>> targets)
    {
        Options = Options with { Targets = targets, ForwardTo = [await CreatePipelineAsync()] };
        await _source!.ApplyAsync((object)Options, default);
    }

    /// <summary>Ends the source where it is; only what is durable remains, as after a kill.</summary>
    /// <returns>The lines that were durable.</returns>
    public async Task<IReadOnlyList<ReceivedLine>> KillAsync()
    {
        var (durable, lines) = (Positions.Durable, Receiver.Lines);
        await StopAsync();
        (Positions, Receiver) = (new LedgerPositions(durable), new LinesReceiver());
        return lines;
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _run;
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }

        if (_source is not null) await _source.DisposeAsync();
        _source = null;
    }

    /// <summary>Everything that arrived is durable, up to this byte of the path's current file.</summary>
    public Task UntilDurableAsync(string name, long offset) => Receiver.UntilAsync(
        () => Positions.Durable.Any(position =>
            position.Source.Key.StartsWith(PathOf(name) + "@", StringComparison.Ordinal) && position.Offset == offset),
        string.Create(CultureInfo.InvariantCulture, $"the durable position {offset} of {name}"));

    /// <summary>Waits until the newest generation is durable at the end of the file, with its resume points.</summary>
    public Task UntilPointsAsync(string name) => Signals.PollAsync("the resume points", () =>
    {
        var size = new FileInfo(PathOf(name)).Length;
        var newest = Positions.List(Host.Id)
            .MaxBy(position => FileKeys.TryParse(position.Source.Key, out _, out _, out var sequence) ? sequence : 0);
        return newest?.Offset == size
            && ResumePoints.Find(Positions, newest).Any(point => point.Offset > size - ResumePoints.StepBytes);
    });

    /// <summary>Waits until the only file is shown as it should be; nobody tells of a change.</summary>
    public async Task UntilShownAsync(string what, Func<FileTailState, bool> holds)
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (States is not [var state] || !holds(state))
        {
            Assert.False(patience.IsCancellationRequested, $"not seen: {what}; {string.Join(", ", States)}");
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }
    }

    public double Counter(string name, string file) =>
        Host.Events.Metrics.Counter(name, "", "component_id", "path").With(Host.Id, PathOf(file)).Value;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _watches.Dispose();
        _stop.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task<ILogsReceiver> CreatePipelineAsync()
    {
        if (Stages.Count == 0) return Receiver;
        var process = new ProcessComponent(new SourceHost("loki.process.test"), new(File.ReadAllBytes, _ => null));
        await process.ApplyAsync((object)new ProcessOptions { Stages = Stages, ForwardTo = [Receiver] }, default);
        return process;
    }
}
