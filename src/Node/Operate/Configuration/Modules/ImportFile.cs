using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration.Modules;

/// <summary><c>import.file</c> imports custom components from a file, or from all <c>*.alloy</c>
/// files of a directory.</summary>
[Component("import.file", Exports = typeof(ModuleExports))]
public sealed record ImportFileOptions
{
    /// <summary>A file, or a folder whose <c>*.alloy</c> files are one module.</summary>
    [Inline]
    public PolledFileOptions File { get; init; } = new();
}

/// <summary>Reads the files of a module, and exports them again when they change. The configuration loader interprets
/// them.</summary>
public sealed class ImportFile : PolledComponent<ImportFileOptions>
{
    private readonly PathWatch _watch;
    private ImportedModule _module = ImportedModule.None;

    public ImportFile(IComponentHost host, FileWatches watches)
        : base(host) => _watch = new PathWatch(watches, Wake);

    /// <inheritdoc/>
    public override object? Status => Volatile.Read(ref _module).Status;

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _watch.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override TimeSpan PeriodOf(ImportFileOptions options) => options.File.PollFrequency;

    /// <inheritdoc/>
    protected override ValueTask LookAsync(ImportFileOptions options, CancellationToken cancel)
    {
        Watch(options.File); // before reading, so that a change during the read is noticed
        try
        {
            var module = Volatile.Read(ref _module).Take(ModuleFiles.Read(options.File.Filename), Host);
            Volatile.Write(ref _module, module);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ComponentException($"the module {options.File.Filename} cannot be read: {unreadable.Message}");
        }

        return ValueTask.CompletedTask;
    }

    private void Watch(PolledFileOptions options)
    {
        if (options.Detector == ChangeDetector.Poll) _watch.Follow([], []);
        else if (Directory.Exists(options.Filename))
            _watch.Follow(Directory.GetFiles(options.Filename), [options.Filename]);
        else _watch.FollowFile(options.Filename);
    }
}
