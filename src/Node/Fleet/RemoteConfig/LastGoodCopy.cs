using System.Security.Cryptography;
using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>Stores on disk the last configuration from a server that this node has run successfully.</summary>
/// <param name="folder">The folder for the copies. Each server and node id has its own file, so that they cannot be
/// confused.</param>
internal sealed class LastGoodCopy(string folder, string server, string id)
{
    private const int NameBytes = 8;

    private readonly string _path = Path.Combine(folder, Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{server}\n{id}")).AsSpan(0, NameBytes)) + ".alloy");

    /// <returns>The stored text, or null if there is none.</returns>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
    public string? Read() => File.Exists(_path) ? File.ReadAllText(_path) : null;

    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write it.</exception>
    public Task KeepAsync(string text, CancellationToken cancel)
    {
        Directory.CreateDirectory(folder);
        return WholeFile.ReplaceAsync(_path, text, UnixFileMode.UserRead | UnixFileMode.UserWrite, cancel);
    }
}
