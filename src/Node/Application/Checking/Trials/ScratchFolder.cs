namespace Weir.Node.Application.Checking.Trials;

/// <summary>A folder in a running node's storage for the temporary files of configuration checks. It is used when the
/// system's temporary folder is read-only, missing or full.</summary>
internal sealed class ScratchFolder(string spoolPath)
{
    private readonly string _path = Path.Combine(spoolPath, "scratch");

    /// <summary>Creates the folder of one trial. The caller deletes it.</summary>
    /// <exception cref="IOException">The storage is full or unusable.</exception>
    public DirectoryInfo CreateChild() => Directory.CreateDirectory(Path.Combine(_path, Path.GetRandomFileName()));

    /// <summary>Deletes the files that a killed process left. Call it after the spool is locked, before any check
    /// runs.</summary>
    public void Clear()
    {
        try
        {
            if (Directory.Exists(_path)) Directory.Delete(_path, recursive: true);
        }
        catch (Exception kept) when (kept is IOException or UnauthorizedAccessException)
        {
            // Ignore the failure. Later checks use new folder names, so the leftovers only take up space.
        }
    }
}
