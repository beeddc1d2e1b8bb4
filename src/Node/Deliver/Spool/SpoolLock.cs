namespace Weir.Node.Deliver.Spool;

/// <summary>A lock file: one process at a time can use the spool.</summary>
internal static class SpoolLock
{
    private const int WouldBlock = 11; // EWOULDBLOCK: another process holds the lock
    private const string Name = "lock";

    public static bool IsLock(string path) => Path.GetFileName(path) == Name;

    /// <summary>Checks that no other process uses the spool, if there is one. Changes nothing.</summary>
    /// <exception cref="SpoolException">Another process is using the spool.</exception>
    public static void Check(string directory)
    {
        if (File.Exists(Path.Combine(directory, Name))) Take(directory).Dispose();
    }

    /// <returns>The lock, which is held until it is disposed.</returns>
    /// <exception cref="SpoolException">Another process uses the spool.</exception>
    /// <exception cref="IOException">The directory cannot be written.</exception>
    public static FileStream Take(string directory)
    {
        try
        {
            return new FileStream(Path.Combine(directory, Name), new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
        }
        catch (IOException taken) when (taken.HResult == WouldBlock)
        {
            throw new SpoolException(
                $"the spool {directory} is in use by another weir process: stop that one, or give this one a "
                + "directory of its own (--storage.path)");
        }
    }
}
