using System.Buffers;

namespace Weir.Node.Platform.Http;

/// <summary>Tells when a few small files have other contents than before. One user at a time.</summary>
/// <remarks>Times tell nothing: in a Kubernetes Secret the names are links that never change.</remarks>
internal sealed class WatchedFiles
{
    private readonly string[] _paths;
    private readonly byte[]?[] _contents;

    /// <param name="paths">Empty ones are left out.</param>
    public WatchedFiles(params string[] paths)
    {
        _paths = Array.FindAll(paths, path => path.Length > 0);
        _contents = Array.ConvertAll(_paths, path => Read(path, null));
    }

    /// <summary>Since the last call, or since this was made. A file that cannot be read any more has changed.</summary>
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

    /// <returns><paramref name="known"/> itself where the file still holds that; null: it cannot be read.</returns>
    private static byte[]? Read(string path, byte[]? known)
    {
        // Rented: a bundle of authorities has 200 KiB, and this runs for every request.
        var buffer = ArrayPool<byte>.Shared.Rent((known?.Length ?? 0) + 1);
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
            if (!file.CanSeek) return known; // a pipe is read once only, by who needs its contents
            var read = buffer.AsSpan(0, file.Read(buffer));
            return known is not null && read.SequenceEqual(known) ? known : File.ReadAllBytes(path);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
