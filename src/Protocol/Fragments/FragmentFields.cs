using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Weir.Protocol.Fragments;

/// <summary>The origin, destination and history of a fragment that is sent between nodes. The fields are stored between
/// the fixed part of the header and the payload.</summary>
/// <remarks>A reader skips unknown field names, so that neighbouring versions are compatible.</remarks>
/// <seealso href="docs/formats/fragment.md"/>
public sealed record FragmentFields
{
    /// <summary>The maximum length of <see cref="Detail"/>. Longer texts are truncated.</summary>
    public const int DetailMax = 1024;

    private const byte False = 0;
    private const byte True = 1;

    /// <summary>The id of the node that sealed the fragment.</summary>
    public required string Node { get; init; }

    /// <summary>The id of the destination, such as a <c>loki.write</c>, that sealed the fragment.</summary>
    public required string Destination { get; init; }

    /// <summary>Empty if the entries have no tenant.</summary>
    public string Tenant { get; init; } = "";

    /// <summary>The partition of the tenant's streams; 0 if they are not partitioned.</summary>
    public int Partition { get; init; }

    /// <summary>Increases with each fragment of the node. There may be gaps.</summary>
    public required long Sequence { get; init; }

    /// <summary>The <see cref="Sequence"/> of the previous fragment that the node published to RabbitMQ for the same
    /// destination, tenant and partition; 0 if it is unknown.</summary>
    public long After { get; init; }

    /// <summary>The component that read the fragment's lines. Empty if it is unknown.</summary>
    public string Source { get; init; } = "";

    /// <summary>The hour under which the reading node's ledger counts the lines, in hours since the Unix epoch; 0 if
    /// the ledger does not count them.</summary>
    public long Hour { get; init; }

    /// <summary>For a dead letter, or a fragment that was resent from one: the node that read the lines. Empty if that
    /// is <see cref="Node"/>.</summary>
    public string Reader { get; init; } = "";

    /// <summary>A random id for the run of the node's process that sealed the fragment. It is needed because a node
    /// that is restored from a copy of its spool reuses sequence numbers. 0 if the fragment has none.</summary>
    public long Epoch { get; init; }

    /// <summary>Whether the RabbitMQ queue may already have a copy of the fragment, for example because an earlier
    /// attempt to publish it got no answer.</summary>
    public bool IsResent { get; init; }

    /// <summary>The only endpoint that must get the fragment. Empty for all endpoints of the destination.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>For a message in a parked queue (a RabbitMQ queue for the backlog of a stalled lane), or a note about
    /// such a queue: identifies the period in which the lane was parked. Otherwise empty.</summary>
    public string Parking { get; init; } = "";

    /// <summary>Why the fragment is a dead letter, as a short code for metrics. Empty for other fragments.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The HTTP status with which the endpoint rejected the fragment; 0 if there was none.</summary>
    public int Status { get; init; }

    /// <summary>For a dead letter: the endpoint's response or another description of the error, with at most
    /// <see cref="DetailMax"/> characters. It never contains a secret.</summary>
    public string Detail { get; init; } = "";

    /// <summary>When the fragment became a dead letter, in milliseconds since the Unix epoch; 0 for other
    /// fragments.</summary>
    public long RefusedAt { get; init; }

    /// <summary>For a dead letter that was inspected: identifies the scan that moved it back to the end of its queue.
    /// Otherwise empty.</summary>
    public string Look { get; init; } = "";

    /// <summary>Appends the required fields, and all others that differ from their defaults.</summary>
    internal void Write(List<byte> header)
    {
        Write(header, "node", Node);
        Write(header, "destination", Destination);
        if (Tenant.Length > 0) Write(header, "tenant", Tenant);
        if (Partition != 0) Write(header, "partition", Partition);
        Write(header, "sequence", Sequence);
        if (Epoch != 0) Write(header, "epoch", Epoch);
        if (After != 0) Write(header, "after", After);
        if (Source.Length > 0) Write(header, "source", Source);
        if (Hour != 0) Write(header, "hour", Hour);
        if (Reader.Length > 0) Write(header, "reader", Reader);
        if (IsResent) Write(header, "resent", [True]);
        if (Endpoint.Length > 0) Write(header, "endpoint", Endpoint);
        if (Parking.Length > 0) Write(header, "parking", Parking);
        if (Reason.Length > 0) Write(header, "reason", Reason);
        if (Status != 0) Write(header, "status", Status);
        if (Detail.Length > 0) Write(header, "detail", Detail.Length > DetailMax ? Detail[..DetailMax] : Detail);
        if (RefusedAt != 0) Write(header, "refused_at", RefusedAt);
        if (Look.Length > 0) Write(header, "look", Look);
    }

    /// <returns>False if a field is truncated or malformed, or a required field is missing.</returns>
    internal static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out FragmentFields? fields)
    {
        fields = new FragmentFields { Node = "", Destination = "", Sequence = -1 };
        while (bytes.Length > 0)
        {
            var nameLength = bytes[0];
            if (bytes.Length < 1 + nameLength + sizeof(ushort)) break;
            var name = bytes.Slice(1, nameLength);
            var length = BinaryPrimitives.ReadUInt16LittleEndian(bytes[(1 + nameLength)..]);
            var rest = bytes[(1 + nameLength + sizeof(ushort))..];
            if (rest.Length < length || fields.With(name, rest[..length]) is not { } read) break;
            fields = read;
            bytes = rest[length..];
        }

        var isWhole = bytes.Length == 0 && fields is { Node.Length: > 0, Destination.Length: > 0, Sequence: >= 0 };
        if (!isWhole) fields = null;
        return isWhole;
    }

    /// <returns>Null if the value is invalid for the field.</returns>
    private FragmentFields? With(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        Encoding.ASCII.GetString(name) switch
    {
        "node" => this with { Node = Text(value) },
        "destination" => this with { Destination = Text(value) },
        "tenant" => this with { Tenant = Text(value) },
        "partition" => Number(value) is { } number and >= 0 and <= int.MaxValue
            ? this with { Partition = (int)number } : null,
        "sequence" => Number(value) is { } number and >= 0 ? this with { Sequence = number } : null,
        "epoch" => Number(value) is { } number ? this with { Epoch = number } : null,
        "after" => Number(value) is { } number and >= 0 ? this with { After = number } : null,
        "source" => this with { Source = Text(value) },
        "hour" => Number(value) is { } number and >= 0 ? this with { Hour = number } : null,
        "reader" => this with { Reader = Text(value) },
        "resent" => value is [False or True] ? this with { IsResent = value[0] == True } : null,
        "endpoint" => this with { Endpoint = Text(value) },
        "parking" => this with { Parking = Text(value) },
        "reason" => this with { Reason = Text(value) },
        "status" => Number(value) is { } number and >= 0 and <= int.MaxValue
            ? this with { Status = (int)number } : null,
        "detail" => this with { Detail = Text(value) },
        "refused_at" => Number(value) is { } number ? this with { RefusedAt = number } : null,
        "look" => this with { Look = Text(value) },
        _ => this,
    };

    private static string Text(ReadOnlySpan<byte> value) => Encoding.UTF8.GetString(value);

    private static long? Number(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(value) : null;

    private static void Write(List<byte> header, string name, string value) =>
        Write(header, name, Encoding.UTF8.GetBytes(value));

    private static void Write(List<byte> header, string name, long value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        Write(header, name, bytes);
    }

    private static void Write(List<byte> header, string name, ReadOnlySpan<byte> value)
    {
        header.Add((byte)name.Length);
        header.AddRange(Encoding.ASCII.GetBytes(name));
        Span<byte> length = stackalloc byte[sizeof(ushort)];
        BinaryPrimitives.WriteUInt16LittleEndian(length, checked((ushort)value.Length));
        header.AddRange(length);
        header.AddRange(value);
    }
}
