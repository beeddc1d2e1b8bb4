using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>The real file system, with delays and errors.</summary>
internal sealed class FaultyFileSystem : LogFileSystem
{
    public const int ErrorInputOutput = 5;

    private long _namesExamined;
    private long _callsUntilError;

    /// <summary>Names that listings have returned, plus the files that were examined or opened.</summary>
    public long NamesExamined => Interlocked.Read(ref _namesExamined);

    /// <summary>Error numbers by the path of a file or folder.</summary>
    public ConcurrentDictionary<string, int> Errors { get; } = [];

    /// <summary>Called around each listing and open, and before each read.</summary>
    public Action Delay { get; set; } = () => { };

    /// <summary>Gets the path before each open.</summary>
    public Action<string> Opening { get; set; } = _ => { };

    /// <summary>Called before the size of an open file is read.</summary>
    public Action Measuring { get; set; } = () => { };

    /// <summary>Until it completes, the source cannot look at a path, as on a starved machine.</summary>
    public Task Freeze { get; set; } = Task.CompletedTask;

    public int? Limit { get; set; }

    protected override int DescriptorsMax => Limit ?? base.DescriptorsMax;

    /// <summary>Where the last error of <see cref="FailCall"/> was injected.</summary>
    public string FailedAt { get; private set; } = "";

    /// <summary>Fails one of the next calls, of any kind, with an I/O error. 0 fails none.</summary>
    public void FailCall(int number) => Interlocked.Exchange(ref _callsUntilError, number);

    /// <summary>The host's names of the paths that count as mounted files.</summary>
    public ConcurrentDictionary<string, string> Mounts { get; } = [];

    public override string? FindMountRoot(string path) => Mounts.GetValueOrDefault(path) ?? base.FindMountRoot(path);

    public override string[] List(string folder)
    {
        if (Errors.TryGetValue(folder, out var error)) throw new IOException("injected", error);
        ThrowIfDue();
        Delay();
        var names = base.List(folder);
        Delay();
        Interlocked.Add(ref _namesExamined, names.Length);
        return names;
    }

    public override bool TryStat(string path, out FileFacts facts, out int error)
    {
        Freeze.Wait();
        Interlocked.Increment(ref _namesExamined);
        facts = default;
        return !TryFail(out error) && base.TryStat(path, out facts, out error);
    }

    public override FileFacts Stat(SafeFileHandle handle)
    {
        ThrowIfDue();
        Measuring();
        return base.Stat(handle);
    }

    public override SafeFileHandle? TryOpen(string path, bool isRotation, out int error)
    {
        if (Errors.TryGetValue(path, out error) || TryFail(out error)) return null;
        Opening(path);
        Delay();
        Interlocked.Increment(ref _namesExamined);
        var handle = base.TryOpen(path, isRotation, out error);
        Delay();
        return handle;
    }

    public override int Peek(SafeFileHandle file, Span<byte> bytes, long at)
    {
        ThrowIfDue();
        return base.Peek(file, bytes, at);
    }

    public override IFileContent CreateContent(SafeFileHandle handle, CompressionFormat? format) =>
        new WatchedContent(base.CreateContent(handle, format), () =>
        {
            ThrowIfDue();
            Delay();
        });

    private bool TryFail(out int error)
    {
        error = Interlocked.Decrement(ref _callsUntilError) == 0 ? ErrorInputOutput : 0;
        if (error == 0) return false;
        FailedAt = string.Join(" < ", new StackTrace().GetFrames().Take(12).Select(frame => frame.GetMethod()?.Name));
        return true;
    }

    private void ThrowIfDue()
    {
        if (TryFail(out var error)) throw new IOException("injected", error);
    }
}

internal sealed class WatchedContent(IFileContent content, Action beforeRead) : IFileContent
{
    public bool IsComplete => content.IsComplete;

    public FaultKind? Damage => content.Damage;

    public bool IsResting => content.IsResting;

    public bool IsSeekable => content.IsSeekable;

    public int Read(Span<byte> destination, long offset)
    {
        beforeRead();
        return content.Read(destination, offset);
    }

    public long Length(long fileSize) => content.Length(fileSize);

    public long MeasureRest(long fileSize, long offset) => content.MeasureRest(fileSize, offset);

    public long NextData(long offset) => content.NextData(offset);

    public void Rest() => content.Rest();

    public void FileChanged() => content.FileChanged();

    public void Dispose() => content.Dispose();
}
