using System.Buffers;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery;
using Weir.Routing.Pipeline.Bridges;

namespace Weir.Node.Operate.Search;

/// <summary>Converts log fragments into Loki push requests, whether they were encoded for Loki or for OTLP.</summary>
internal static class LogFragments
{
    public static bool HasLines(string destination) =>
        FragmentKinds.Of(destination) is FragmentKind.LokiPush or FragmentKind.OtlpLogs;

    /// <summary>Returns the tenant that is sent to the destination's endpoints, as far as this node knows it.</summary>
    public static string TenantOf(NodeDelivery delivery, string destination, string tenant) =>
        delivery.Destinations.FirstOrDefault(one => one.Id == destination).Settings?.TenantOf(tenant) ?? tenant;

    /// <param name="newest">The timestamp for OTLP records that have none, in Unix nanoseconds.</param>
    /// <returns>A Snappy block of a <c>PushRequest</c>. Records of OpenTelemetry become lines as in a tail.</returns>
    /// <exception cref="PushException">The body is malformed.</exception>
    public static ReadOnlyMemory<byte> ToPush(
        string destination, ReadOnlyMemory<byte> body, long newest, LabelSets labelSets)
    {
        if (FragmentKinds.Of(destination) == FragmentKind.LokiPush) return body;
        using var records = new RecordLines(labelSets, RecordText.Raw);
        using var batch = records.Convert(Unpack(body.Span), newest);
        var request = new ArrayBufferWriter<byte>();
        foreach (ref var entry in batch.Entries)
        {
            var labels = entry.Labels.Stream;
            var bytes = PushRequestWriter.EntryBytes(entry.Timestamp, entry.LineLength, entry.MetadataLength);
            var room = request.GetSpan(PushRequestWriter.StreamBytes(labels.Length, bytes));
            var head = PushRequestWriter.WriteStreamHeader(room, labels, bytes);
            request.Advance(
                head + PushRequestWriter.WriteEntry(
                    room[head..], entry.Timestamp, batch.Line(entry), batch.Metadata(entry)));
        }

        return PushDecoder.Pack(request.WrittenSpan);
    }

    /// <exception cref="PushException">The body is malformed.</exception>
    public static ReadOnlySpan<byte> Unpack(ReadOnlySpan<byte> body) =>
        PushDecoder.Unpack(body, new byte[PushDecoder.UnpackedLength(body)]);
}
