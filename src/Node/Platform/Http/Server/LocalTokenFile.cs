using System.Net;
using Weir.Node.Platform.Linux;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Platform.Http.Server;

/// <summary>Gives the CLI access to a node that listens on all addresses without a token, as in a container. The node
/// writes a random token to a 0600 file, which commands of the same user find by the port.</summary>
internal sealed class LocalTokenFile : IDisposable
{
    // Writable in containers with a read-only root file system too, and never on disk.
    private const string Folder = "/dev/shm";

    private readonly string _path;

    private LocalTokenFile(string path) => _path = path;

    /// <param name="listener">The address that the node has bound.</param>
    /// <returns>Null when the file is not needed or cannot be written.</returns>
    public static LocalTokenFile? Create(Uri listener, AdminAccess access, IProcessLog log)
    {
        // With any other address, the same port on 127.0.0.1 can belong to another process.
        if (!access.IsShut || listener.Host is not ("0.0.0.0" or "[::]")) return null;
        try
        {
            var path = GetPath(listener.Port);
            File.Delete(path); // left by a crash
            using var file = new StreamWriter(path, new FileStreamOptions
            {
                Mode = FileMode.CreateNew, Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
            file.Write(access.OwnToken);
            return new LocalTokenFile(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Warn, "admin", $"cannot write the token for the CLI; set {AdminToken.Variable}",
                new LogField("error", failure.Message));
            return null;
        }
    }

    /// <returns>Null unless a node of this user has left a token for that address.</returns>
    public static string? Read(Uri node)
    {
        if (node.Host != IPAddress.Loopback.ToString()) return null;
        var path = GetPath(node.Port);
        return IsOwnFile(path) ? File.ReadAllText(path) : null;
    }

    /// <summary>Network namespaces can share the folder, and each has its own ports.</summary>
    public static string GetPath(int port)
    {
        var network = string.Concat((new FileInfo("/proc/self/ns/net").LinkTarget ?? "").Where(char.IsAsciiDigit));
        return $"{Folder}/weir-{LibC.EffectiveUser()}-{network}-{port}.token";
    }

    public void Dispose()
    {
        if (IsOwnFile(_path)) File.Delete(_path);
    }

    /// <summary>Every user can create files and links in the folder, but cannot replace those of others.</summary>
    private static unsafe bool IsOwnFile(string path)
    {
        StatxBuffer file;
        return LibC.Statx(LibC.AtCurrentDirectory, path, LibC.AtNoFollow, LibC.StatxBasicAndBirth, &file) == 0
            && file.User == LibC.EffectiveUser() && file.Links == 1;
    }
}
