using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Replaces files atomically, so that a crash leaves either the old or the new content, never a partial
/// file.</summary>
/// <remarks>When a call returns, the new file survives a power cut. That takes two syncs, of the file and of its
/// folder, so it is not for writes per batch.</remarks>
internal static class WholeFile
{
    /// <summary>Only the owner may read and write.</summary>
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Runs <see cref="Replace"/> on the thread pool, because it waits for the disk.</summary>
    public static Task ReplaceAsync(string path, string text, UnixFileMode mode, CancellationToken cancel = default) =>
        Task.Run(() => Replace(path, text, mode), cancel);

    /// <param name="path">The file, which may exist.</param>
    /// <param name="text">Its new content.</param>
    /// <param name="mode">The file's permissions.</param>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write the file.</exception>
    public static void Replace(string path, string text, UnixFileMode mode) =>
        ReplaceBytes(path, Encoding.UTF8.GetBytes(text), mode);

    /// <inheritdoc cref="Replace" path="/exception"/>
    public static void ReplaceBytes(string path, ReadOnlySpan<byte> content, UnixFileMode mode)
    {
        if (new FileInfo(path).LinkTarget is not null) // replace the link's target, so that the link remains
            path = File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName;
        var temporary = $"{path}.weir-new";
        try
        {
            using (var stream = new FileStream(temporary, new FileStreamOptions
            {
                Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = mode,
            }))
            {
                // Set the mode explicitly, because a temporary file that a crash left behind may have wider
                // permissions.
                File.SetUnixFileMode(stream.SafeFileHandle, mode);
                stream.Write(content);
                stream.Flush(flushToDisk: true);
            }

            Move(temporary, path);
        }
        finally
        {
            File.Delete(temporary); // it no longer exists after a successful move
        }
    }

    /// <summary>Puts a file that is already durable in the place of another one in the same folder.</summary>
    /// <inheritdoc cref="Replace" path="/exception"/>
    public static void Move(string source, string path)
    {
        File.Move(source, path, overwrite: true);
        FolderSync.SyncIfSupported(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
