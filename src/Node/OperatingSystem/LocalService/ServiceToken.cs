using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>Gives root's commands access to a service, whatever credentials it has. The node keeps its own random token
/// in a memory file (memfd), which works in every sandbox, and has no path at which somebody could put a
/// link.</summary>
/// <seealso href="docs/formats/local-service.md"/>
internal static partial class ServiceToken
{
    private const string Name = "weir-token-1";
    private const string Target = $"/memfd:{Name} (deleted)";
    private const uint CloseOnExec = 1;
    private const int Length = 64;

    /// <summary>Writes the token to a memory file, where root's commands can read it.</summary>
    /// <returns>The file, which exists until it is disposed. Null if the kernel cannot create it; root's commands then
    /// need their own credentials, like those of other users.</returns>
    public static SafeFileHandle? Publish(string token)
    {
        var descriptor = CreateMemoryFile(Name, CloseOnExec);
        if (descriptor < 0) return null;
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(file, Encoding.ASCII.GetBytes(token), 0);
        return file;
    }

    /// <param name="process">The process's folder below <c>/proc</c>.</param>
    /// <returns>The token; null unless the process has one, and owns every socket that listens at the
    /// address.</returns>
    public static string? Read(string process, IPEndPoint address)
    {
        try
        {
            var open = Directory.EnumerateFileSystemEntries($"{process}/fd")
                .ToLookup(descriptor => new FileInfo(descriptor).LinkTarget);
            var listeners = TcpListeners.Find(address);
            if (listeners.Count == 0 || !listeners.TrueForAll(open.Contains)) return null;
            return open[Target].Select(ReadMemoryFile).FirstOrDefault();
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string? ReadMemoryFile(string descriptor)
    {
        using var file = NativeFile.TryOpen(descriptor, out _);
        // Check the file again after opening it, because the process may have reused the descriptor since it was
        // listed.
        if (file is null || new FileInfo($"/proc/self/fd/{file.DangerousGetHandle()}").LinkTarget != Target)
            return null;
        var bytes = new byte[Length];
        var token = Encoding.ASCII.GetString(bytes, 0, RandomAccess.Read(file, bytes, 0));
        return token.Length == Length && token.All(char.IsAsciiHexDigit) ? token : null;
    }

    [LibraryImport("libc", EntryPoint = "memfd_create", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateMemoryFile(string name, uint flags);
}
