using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Converts the facts of a fragment to and from their wire format.</summary>
internal static class WireFacts
{
    public static Contents ToContents(this FragmentFacts facts) => new()
    {
        UncompressedLength = facts.UncompressedLength, Entries = facts.Entries, LineBytes = facts.LineBytes,
        TimestampMin = facts.TimestampMin, TimestampMax = facts.TimestampMax,
    };

    public static FragmentFacts ToFacts(this Contents contents) => new(
        contents.UncompressedLength, contents.Entries, contents.LineBytes, contents.TimestampMin,
        contents.TimestampMax);
}
