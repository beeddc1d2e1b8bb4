using System.Diagnostics.CodeAnalysis;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Tracks which tail of a component reads which file, so that a file that is renamed from one target to
/// another is not read twice.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class FileOwners
{
    private readonly Lock _lock = new();
    private readonly Dictionary<FileIdentity, List<string>> _readers = [];
    private readonly Dictionary<FileIdentity, IFileSuccessor> _successors = [];
    private long _releases;

    /// <summary>A counter that increases whenever a tail closes a file.</summary>
    public long Releases => Volatile.Read(ref _releases);

    /// <summary>Notes that the path's tail reads the file, until the result is disposed.</summary>
    public IDisposable Claim(FileIdentity file, string path)
    {
        lock (_lock)
        {
            if (!_readers.TryGetValue(file, out var paths)) _readers[file] = paths = [];
            paths.Add(path);
        }

        return new FileClaim(this, file, path);
    }

    /// <summary>Whether the path's tail has the file open.</summary>
    public bool IsRead(FileIdentity file, string path)
    {
        lock (_lock) return _readers.TryGetValue(file, out var paths) && paths.Contains(path);
    }

    /// <param name="except">A path whose tails do not count.</param>
    public bool IsOpen(FileIdentity file, string? except = null)
    {
        lock (_lock) return _readers.TryGetValue(file, out var paths) && paths.Exists(path => path != except);
    }

    /// <summary>Finds another path whose tail still reads this file, although that path now refers to a different file
    /// or none.</summary>
    /// <remarks>If the other path still refers to the file, the two paths are links, and both are read.</remarks>
    /// <returns>The other path, or null if the caller may read the file.</returns>
    public string? FindRotatedFrom(FileIdentity file, string path, LogFileSystem fileSystem)
    {
        string[] readers;
        lock (_lock)
        {
            if (!_readers.TryGetValue(file, out var paths)) return null;
            readers = [.. paths];
        }

        foreach (var reader in readers)
        {
            if (reader == path) continue;
            if (!fileSystem.TryStat(reader, out var facts, out _) || facts.Identity != file) return reader;
        }

        return null;
    }

    /// <summary>Registers a tail to take over the file when its current reader has finished.</summary>
    public void Await(FileIdentity file, IFileSuccessor tail)
    {
        lock (_lock) _successors[file] = tail;
    }

    public bool TryTakeSuccessor(FileIdentity file, [MaybeNullWhen(false)] out IFileSuccessor tail)
    {
        lock (_lock) return _successors.Remove(file, out tail);
    }

    private void Release(FileIdentity file, string path)
    {
        lock (_lock)
        {
            if (!_readers.TryGetValue(file, out var paths)) return;
            _releases++;
            paths.Remove(path);
            if (paths.Count == 0) _readers.Remove(file);
        }
    }

    private sealed class FileClaim(FileOwners owners, FileIdentity file, string path) : IDisposable
    {
        public void Dispose() => owners.Release(file, path);
    }
}

/// <summary>A tail that takes over a file when its current reader has finished.</summary>
/// <remarks>Called from the other tail's loop.</remarks>
internal interface IFileSuccessor
{
    /// <summary>Creates the position key that the file will have in the successor.</summary>
    SourceKey CreateKey();

    /// <summary>Called when the handed-over position is durable, and the previous reader has closed the file.</summary>
    void TakeOver(SourcePosition position);
}
