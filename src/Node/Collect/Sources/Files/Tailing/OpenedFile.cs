using Microsoft.Win32.SafeHandles;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>An open file. The descriptor stays valid when the file is renamed or deleted.</summary>
/// <param name="read">Creates a reader for the descriptor's content.</param>
/// <param name="watch">The inotify watch, or null if the file must be polled.</param>
internal sealed class OpenedFile(
    SafeFileHandle handle, FileFacts facts, Func<SafeFileHandle, IFileContent> read, IDisposable? claim,
    IDisposable? watch) : IDisposable
{
    /// <summary>At most this many bytes of an archive are compared to recognise it as a duplicate, so that a search for
    /// rotated files does not decompress all of it.</summary>
    public const int ComparedBytesMax = 512 * 1024;

    /// <summary><see cref="StartsWith"/> compares about 256 evenly spread blocks of 4 KiB, which covers files of up to
    /// 1 MiB completely.</summary>
    private const int SamplesMax = 256, SampleBytes = 4096;

    /// <summary>The file's metadata as of the last <see cref="Refresh"/>.</summary>
    public FileFacts Facts { get; private set; } = facts;

    /// <summary>The file's metadata when its folder was listed. If the file has changed since, it may have been copied
    /// and truncated, and that listing would lack the copy.</summary>
    public FileFacts Listed { get; init; }

    public LogFileSystem FileSystem { private get; init; } = LogFileSystem.Default;

    public GrowthProbe Growth { get => field ??= new(handle, FileSystem); init; }

    public FileIdentity Identity => Facts.Identity;

    public IFileContent Content { get; private set; } = read(handle);

    public bool IsCompressed => !Content.IsSeekable;

    public bool IsWatched => watch is not null;

    /// <inheritdoc cref="FileWatches.IsClosedByWriter"/>
    public bool IsClosedByWriter => FileWatches.IsClosedByWriter(watch);

    /// <summary>The file's current size. Does not update <see cref="Facts"/>.</summary>
    public long Size => Peek().Size;

    /// <summary>Reads the file's current metadata without updating <see cref="Facts"/>.</summary>
    public FileFacts Peek() => FileSystem.Stat(handle);

    /// <summary>Adds a watch that can outlast the descriptor.</summary>
    public IDisposable? TryWatch(FileWatches watches, Func<FileChange, bool> changed) =>
        watches.TryWatch(handle, changed);

    public FileFacts Refresh() => Facts = Peek();

    /// <summary>Discards all cached state about the content, for example after a truncation.</summary>
    public void Renew()
    {
        Content.Dispose();
        Content = read(handle);
        Growth.Reset();
        Refresh();
    }

    /// <summary>Whether this file's content equals the content of <paramref name="other"/>, or a prefix of
    /// it.</summary>
    /// <remarks>Compares only both ends. That suffices for logs, because the lines between them were written in the
    /// same period.</remarks>
    public bool IsCopyOf(OpenedFile other)
    {
        Refresh();
        other.Refresh();
        using var mine = read(handle);
        using var others = other.CreateView();
        var size = Measure(mine);
        if (other.IsCompressed) size = Math.Min(size, ComparedBytesMax);
        if (size == 0 || other.Measure(others) < size) return false;
        var head = (int)Math.Min(size, FilePlace.HeadBytesMax);
        var tail = (int)Math.Min(size, FilePlace.TailBytesMax);
        return Same(mine, others, 0, head) && Same(mine, others, size - tail, tail);
    }

    /// <summary>Compares the first bytes of two files, in blocks that are spread evenly over that length.</summary>
    public bool StartsWith(OpenedFile other, long length)
    {
        using var mine = CreateView();
        var step = Math.Max(SampleBytes, length / SamplesMax);
        for (var offset = 0L; offset < length; offset += step)
            if (!Same(mine, other.Content, offset, (int)Math.Min(SampleBytes, length - offset))) return false;
        return true;
    }

    public bool IsShredded(TextFormat format) => !IsCompressed && Shredding.IsShredded(Content, Size, format);

    /// <summary>Another reader of the same bytes, which leaves the decompressor of <see cref="Content"/> where it
    /// is.</summary>
    public IFileContent CreateView() => read(handle);

    /// <returns>The length of the content; for an archive at most <see cref="ComparedBytesMax"/>.</returns>
    public long Measure(IFileContent view)
    {
        if (!IsCompressed) return Facts.Size;
        view.Read(stackalloc byte[1], ComparedBytesMax);
        return Math.Min(view.Length(Facts.Size), ComparedBytesMax);
    }

    public void Dispose()
    {
        claim?.Dispose();
        watch?.Dispose();
        Content.Dispose();
        handle.Dispose();
    }

    private static bool Same(IFileContent one, IFileContent other, long offset, int length)
    {
        Span<byte> mine = stackalloc byte[SampleBytes];
        Span<byte> others = stackalloc byte[SampleBytes];
        return one.Read(mine[..length], offset) == length && other.Read(others[..length], offset) == length
            && mine[..length].SequenceEqual(others[..length]);
    }
}
