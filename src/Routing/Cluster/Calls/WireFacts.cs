using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Converts a fragment's sizes, entry count and time range between <see cref="FragmentFacts"/> and the
/// protobuf message <see cref="Contents"/>.</summary>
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
