using System.Security.Cryptography;
using System.Text;
using Weir.Node.Platform.Linux;

namespace Weir.Node.RemoteConfig;

/// <summary>The last configuration of a server that this node has run, on disk.</summary>
/// <param name="folder">Holds one file a server and node, so that none is taken for that of another.</param>
internal sealed class LastGoodCopy(string folder, string server, string id)
{
    private const int NameBytes = 8;

    private readonly string _path = Path.Combine(folder, Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{server}\n{id}")).AsSpan(0, NameBytes)) + ".alloy");

    /// <returns>Null: there is none.</returns>
    /// <exception cref="IOException">It cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
    public string? Read() => File.Exists(_path) ? File.ReadAllText(_path) : null;

    /// <exception cref="IOException">It cannot be kept.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write it.</exception>
    public Task KeepAsync(string text, CancellationToken cancel)
    {
        Directory.CreateDirectory(folder);
        return WholeFile.ReplaceAsync(_path, text, UnixFileMode.UserRead | UnixFileMode.UserWrite, cancel);
    }
}
