using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Weir.Protocol.Fragments;

namespace Weir.Routing.RabbitMq;

/// <summary>A lane of a shard, by the names of its endpoint and tenant.</summary>
internal readonly record struct LaneName(string Endpoint, string Tenant);

/// <summary>A message in a shard's index queue that says which lane uses a parked queue (see
/// <see cref="LaneParking"/>), so that the shard's next owner finds the lane's backlog. It exists as long as the parked
/// queue.</summary>
/// <param name="Parking">The id of the period in which the lane is parked; "" if the queue is free.</param>
/// <param name="Queue">The number of the queue, or 0 for a queue named after its lane.</param>
/// <param name="Order">The position in the order in which queues were filled. A lower number was filled
/// earlier.</param>
/// <param name="Version">Of several notes about one queue, the one with the highest version is valid.</param>
internal sealed record ParkingNote(LaneName Lane, string Parking, int Queue, long Order, long Version)
{
    // A prefix for the endpoint's name in a note about a numbered queue.
    private const char Mark = '\u001e';

    public byte[] Write(string node, ShardId shard) => FragmentMessage.Write(
        FragmentHeader.WithoutEntries(0),
        new FragmentFields
        {
            Node = node,
            Destination = shard.Destination,
            Tenant = Lane.Tenant,
            Endpoint = Mark + Lane.Endpoint,
            Parking = string.Create(CultureInfo.InvariantCulture, $"{Parking}.{Queue}.{Order}.{Version}"),
            Sequence = 0,
        },
        default);

    public static bool TryRead(ReadOnlyMemory<byte> message, [NotNullWhen(true)] out ParkingNote? note)
    {
        note = null;
        if (!FragmentMessage.TryRead(message, out var read, out _)) return false;
        var (endpoint, tenant, parking) = (read.Fields.Endpoint, read.Fields.Tenant, read.Fields.Parking);
        if (!endpoint.StartsWith(Mark)) note = new ParkingNote(new LaneName(endpoint, tenant), parking, 0, 0, 0);
        else if (parking.Split('.') is [var id, var queue, var order, var version]
            && int.TryParse(queue, CultureInfo.InvariantCulture, out var queueNumber) && queueNumber > 0
            && long.TryParse(order, CultureInfo.InvariantCulture, out var orderNumber)
            && long.TryParse(version, CultureInfo.InvariantCulture, out var versionNumber))
        {
            note = new ParkingNote(
                new LaneName(endpoint[1..], tenant), id, queueNumber, orderNumber, versionNumber);
        }

        return note is not null;
    }
}
