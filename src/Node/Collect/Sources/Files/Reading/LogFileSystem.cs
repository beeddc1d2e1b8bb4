using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The port through which logs are listed, examined and read. Tests add delays and errors here.</summary>
internal class LogFileSystem
{
    /// <summary>Maximum number of file descriptors that are not used for log files, so that they remain for sockets,
    /// the spool and folder listings.</summary>
    private const int ReservedMax = 128;

    public static LogFileSystem Default { get; } = new();

    /// <summary>Deleted logs that listings, <see cref="TryStat"/> and <see cref="TryOpen"/> still find.</summary>
    public KeptLogs Kept { get; } = new();

    protected virtual int DescriptorsMax => OpenFilesLimit.Read();

    /// <exception cref="IOException">The folder cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission is denied.</exception>
    public virtual string[] List(string folder)
    {
        var kept = Kept.List(folder).ConvertAll(entry => Path.Join(folder, entry.Name));
        if (kept.Count == 0) return Directory.GetFileSystemEntries(folder);
        return FileFacts.IsMissing(folder) ? [.. kept] : [.. Directory.GetFileSystemEntries(folder).Union(kept)];
    }

    /// <inheritdoc cref="FileFacts.TryRead"/>
    public virtual bool TryStat(string path, out FileFacts facts, out int error)
    {
        if (FileFacts.TryRead(path, out facts, out error)) return true;
        if (error != LibC.ErrorNotFound || !Kept.TryStat(path, out facts)) return false;
        error = 0;
        return true;
    }

    /// <exception cref="IOException">The file cannot be examined.</exception>
    public virtual FileFacts Stat(SafeFileHandle handle) => FileFacts.Of(handle);

    /// <summary>Whether a path is known not to exist. Any other error proves nothing.</summary>
    public bool IsMissing(string path) => !TryStat(path, out _, out var error) && FileErrors.IsMissing(error);

    /// <inheritdoc cref="MountTable.FindRoot"/>
    public virtual string? FindMountRoot(string path) => MountTable.FindRoot(path);

    /// <param name="isRotation">Whether the path is already being read. It may then use half of the reserved
    /// descriptors.</param>
    /// <returns>Null if the file cannot be opened. <c>error</c> then has the errno.</returns>
    public virtual SafeFileHandle? TryOpen(string path, bool isRotation, out int error)
    {
        var handle = NativeFile.TryOpen(path, out error);
        if (handle is not null) Kept.Release(path);
        else if (error == LibC.ErrorNotFound) handle = Kept.TryOpen(path);
        if (handle is null) return null;
        error = 0;
        var limit = DescriptorsMax;
        var reserved = Math.Min(ReservedMax, limit / 4) / (isRotation ? 2 : 1);
        // Keep the file open only if enough descriptors remain. The kernel returns the lowest free descriptor, so its
        // number tells how many are in use.
        if (handle.DangerousGetHandle() < limit - reserved) return handle;
        handle.Dispose();
        error = LibC.ErrorFilesOpenByProcess;
        return null;
    }

    /// <summary>Reads with one system call, from any thread.</summary>
    public virtual int Peek(SafeFileHandle file, Span<byte> bytes, long at) => RandomAccess.Read(file, bytes, at);

    public virtual IFileContent CreateContent(SafeFileHandle handle, CompressionFormat? format) =>
        format is null ? new PlainContent(handle) : new CompressedContent(handle, format.Value);
}
