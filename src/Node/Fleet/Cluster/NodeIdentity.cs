using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Fleet.Cluster;

/// <summary>The id of a node. It is generated once and stored in the spool's folder, so that a new spool gives the node
/// a new id. That is needed because a new spool numbers its fragments from the start again.</summary>
/// <param name="MadeAt">When the node first used this spool.</param>
internal readonly record struct NodeIdentity(string Id, DateTimeOffset MadeAt)
{
    private const string FileName = "node-id";
    private const int Bytes = 8;

    /// <param name="spool">The spool's folder.</param>
    /// <exception cref="IOException">The id cannot be read or stored.</exception>
    public static NodeIdentity ReadOrMake(string spool)
    {
        var path = Path.Combine(spool, FileName);
        if (File.Exists(path))
        {
            var kept = File.ReadAllText(path).Trim();
            if (kept.Length == Bytes * 2 && kept.All(char.IsAsciiHexDigitLower))
                return new NodeIdentity(kept, File.GetLastWriteTimeUtc(path));
            throw new IOException(
                $"{path} does not contain a node id: remove it, and the spool with it if it was copied");
        }

        Directory.CreateDirectory(spool);
        var id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(Bytes));
        // Write atomically: a truncated id would make the next start fail.
        WholeFile.Replace(path, id + "\n", WholeFile.Private);
        return new NodeIdentity(id, File.GetLastWriteTimeUtc(path));
    }
}
