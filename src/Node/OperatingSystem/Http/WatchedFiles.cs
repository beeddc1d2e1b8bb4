using Weir.Protocol.Collections;

namespace Weir.Node.OperatingSystem.Http;

/// <summary>Detects changes in the contents of a few small files. Not thread-safe.</summary>
/// <remarks>It compares contents because modification times are unreliable: the files of a Kubernetes Secret are links
/// that never change.</remarks>
internal sealed class WatchedFiles
{
    private readonly string[] _paths;
    private readonly byte[]?[] _contents;

    /// <param name="paths">The files to watch. Empty paths are ignored.</param>
    public WatchedFiles(params string[] paths)
    {
        _paths = Array.FindAll(paths, path => path.Length > 0);
        _contents = Array.ConvertAll(_paths, path => Read(path, null));
    }

    /// <summary>Whether a file has changed since the last call, or since construction. A file that has become
    /// unreadable counts as changed.</summary>
    public bool HaveChanged()
    {
        var haveChanged = false;
        for (var i = 0; i < _paths.Length; i++)
        {
            var known = _contents[i];
            _contents[i] = Read(_paths[i], known);
            haveChanged |= !ReferenceEquals(known, _contents[i]);
        }

        return haveChanged;
    }

    /// <returns>The same array as <paramref name="known"/> if the content is unchanged; otherwise the new content, or
    /// null if the file cannot be read.</returns>
    private static byte[]? Read(string path, byte[]? known)
    {
        // The buffer is rented, because a CA bundle has 200 KiB, and this runs for every request.
        var buffer = BufferPool.Rent((known?.Length ?? 0) + 1);
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
            if (!file.CanSeek) return known; // a pipe can be read only once, by the code that needs its contents
            var read = buffer.AsSpan(0, file.Read(buffer));
            return known is not null && read.SequenceEqual(known) ? known : File.ReadAllBytes(path);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
        finally
        {
            BufferPool.Return(buffer);
        }
    }
}
