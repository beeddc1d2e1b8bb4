using System.Net;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Gives the CLI access to a node without a token, where the owner of the connection does not: the node
/// listens on all addresses, or the kernel names no owner. The node writes a random token to a 0600 file, which
/// commands of the same user find by the port.</summary>
internal sealed class LocalTokenFile : IDisposable
{
    // This folder is writable even in containers with a read-only root file system, and is never on disk.
    public const string Folder = "/dev/shm";

    private readonly string _path;

    private LocalTokenFile(string path) => _path = path;

    /// <param name="listener">The address that the node has bound.</param>
    /// <returns>Null when the file is not needed or cannot be written.</returns>
    public static LocalTokenFile? Create(Uri listener, AdminAccess access, IProcessLog log)
    {
        // Commands send the token to 127.0.0.1. With any other address, that port can belong to another process.
        var isReached = listener.Host is "0.0.0.0" or "[::]" or "127.0.0.1";
        if (!isReached || !(access.IsShut || access.ChecksOwner)) return null;
        try
        {
            var path = GetPath(listener.Port);
            File.Delete(path); // remove a file that a crash has left
            CreatePrivate(path, access.LocalToken);
            return new LocalTokenFile(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // On loopback, the CLI usually gets in without the file.
            var severity = access.IsShut ? LogSeverity.Warn : LogSeverity.Debug;
            log.Write(severity, "admin", $"cannot write the token for the CLI; set {AdminToken.Variable}",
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

    /// <summary>Returns the token file's path. It includes the network namespace, because namespaces can share the
    /// folder, and each has its own ports.</summary>
    public static string GetPath(int port) =>
        $"{Folder}/weir-{LibC.EffectiveUser()}-{ReadNamespace("net")}-{port}.token";

    /// <returns>The number of a namespace of this process.</returns>
    public static string ReadNamespace(string kind) =>
        string.Concat((new FileInfo($"/proc/self/ns/{kind}").LinkTarget ?? "").Where(char.IsAsciiDigit));

    /// <summary>Creates a file that only its owner can read. It fails if the path exists, so it cannot follow another
    /// user's link.</summary>
    public static void CreatePrivate(string path, string text)
    {
        using var file = new StreamWriter(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = WholeFile.Private,
        });
        file.Write(text);
    }

    public void Dispose()
    {
        if (IsOwnFile(_path)) File.Delete(_path);
    }

    /// <summary>Whether this user owns the file, and it has no other hard links. Every user can create files and links
    /// in the folder, but cannot replace those of others.</summary>
    public static unsafe bool IsOwnFile(string path)
    {
        StatxBuffer file;
        return LibC.Statx(LibC.AtCurrentDirectory, path, LibC.AtNoFollow, LibC.StatxBasicAndBirth, &file) == 0
            && file.User == LibC.EffectiveUser() && file.Links == 1;
    }
}
