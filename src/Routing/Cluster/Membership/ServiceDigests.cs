using System.IO.Hashing;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Writes and reads the digest of the services that a node runs.</summary>
internal static class ServiceDigests
{
    /// <summary>The maximum number of names in a digest: 2 KiB in each state, or about 160 services. A node with more
    /// counts as possibly running any service.</summary>
    public const int NamesMax = 512;

    public static uint Hash(string name) => XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(name));

    /// <returns>Null if the node has not reported a valid digest.</returns>
    public static ServiceDigest? Find(Member? node)
    {
        try
        {
            var digest = HostReport.Parser.ParseFrom(node?.State.Alerting?.HostReport ?? ByteString.Empty).Services;
            return digest?.CalculateSize() <= 2 * NamesMax * sizeof(uint) ? digest : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
