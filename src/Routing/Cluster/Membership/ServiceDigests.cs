using System.IO.Hashing;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Writes and reads the digest of the services that a node runs.</summary>
internal static class ServiceDigests
{
    /// <summary>2 KiB in each state of the node: about 160 services. A node with more may run any.</summary>
    public const int NamesMax = 512;

    public static uint Hash(string name) => XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(name));

    /// <returns>Null if the node has not reported a valid one.</returns>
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
