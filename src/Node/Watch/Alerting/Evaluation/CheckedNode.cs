using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>A node with the current figures of its host checks.</summary>
internal sealed record CheckedNode(string Id, string Name, bool IsWriter, HostReport Report)
{
    /// <returns>Null unless the node is live and has sent a host report.</returns>
    public static CheckedNode? Read(Member member) => member.IsLive && member.State.Alerting is { } alerting
        ? Read(member.Id, member.State.Name, member.IsWriter, alerting.HostReport) : null;

    /// <returns>Null if the report is empty or malformed.</returns>
    public static CheckedNode? Read(string id, string name, bool isWriter, ByteString report)
    {
        try
        {
            return report.IsEmpty ? null : new CheckedNode(id, name, isWriter, HostReport.Parser.ParseFrom(report));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
