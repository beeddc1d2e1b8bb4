using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Identifies a service in the store. Services of different tenants are distinct even if they have the same
/// name.</summary>
internal readonly record struct StoredService(string Tenant, string Name);

/// <summary>A stream that the store has seen.</summary>
/// <param name="Labels">The stream's labels, including its <see cref="ServiceName"/>.</param>
internal sealed record StreamRow(string Tenant, LabelSet Labels)
{
    public string Service { get; } = ServiceName.OfErrors(Labels);

    public StoredService ServiceKey => new(Tenant, Service);

    /// <summary>A hash that identifies the stream in tables that must not keep its labels in memory. It is never
    /// stored.</summary>
    public ulong Key { get; } = TableHash.Of(MemoryMarshal.AsBytes(Tenant.AsSpan()), Labels.Hash);

    /// <summary>A key that is equal for those streams of a tenant whose lines can form one entry.</summary>
    public ulong SourceKey { get; } = EntrySource.GetKey(Labels);

    public bool Equals(StreamRow? other) => other is not null && Labels.Equals(other.Labels) && Tenant == other.Tenant;

    public override int GetHashCode() => (int)Key;
}

/// <summary>Consecutive pushes of one tenant: the unit in which the store is read, merged and evicted. A part is either
/// a <see cref="HeadSegment"/> or a <see cref="StoreBlock"/>. Once a part is in the <see cref="PartCatalog"/>, only the
/// catalog changes it, under its lock.</summary>
internal abstract class StorePart
{
    public required string Tenant { get; init; }

    /// <summary>The id of the part's first push. Ids grow with the order of arrival.</summary>
    public required long FirstPush { get; init; }

    public long LastPush { get; set; }

    /// <summary>The time of its oldest line, ns since the epoch.</summary>
    public long Oldest { get; set; } = long.MaxValue;

    public long Newest { get; set; } = long.MinValue;

    /// <summary>The stored size, including the summary.</summary>
    public long Bytes { get; set; }

    /// <summary>The size of its lines as a <c>PushRequest</c>.</summary>
    public long Unpacked { get; set; }

    /// <summary>Whether the part is in the reserve, where the lines of small services and streams are kept longer, so
    /// that a log storm does not erase their history. The part's other lines, if any, have been evicted.</summary>
    public bool IsReserved { get; set; }

    /// <summary>Some or all of its lines were found to be damaged.</summary>
    public bool HasLostLines { get; set; }

    public bool IsRemoved { get; set; }

    /// <summary>The block with exactly the remaining lines of this removed part. A query that has listed the part reads
    /// the successor instead, so it sees each line once without holding a lock.</summary>
    public StoreBlock? Successor { get; set; }

    public bool Overlaps(long from, long to) => Newest >= from && Oldest < to;
}

internal enum SegmentState
{
    /// <summary>The segment receives the tenant's next push.</summary>
    Open,

    /// <summary>The segment waits to be merged into a block.</summary>
    Sealed,

    /// <summary>The segment stays in the head until it is evicted, because it is too large, or its rows are
    /// damaged.</summary>
    Unmergeable,
}

/// <summary>Rows of the table <c>pushes</c> that will become one block.</summary>
internal sealed class HeadSegment : StorePart
{
    public List<long> Rows { get; } = [];

    public SegmentState State { get; set; }

    /// <summary>The newest time in its first push.</summary>
    public required long BeganAt { get; init; }

    /// <summary>The segment's streams; null until they are needed.</summary>
    public HashSet<StreamRow>? Streams { get; set; }
}

/// <summary>Lines that are grouped by stream and compressed together, with their summary.</summary>
internal sealed class StoreBlock : StorePart
{
    public long Id { get; set; }

    /// <summary>The order in which the <see cref="StreamDirectory"/> added the block to its statistics. A block that
    /// was added later has a higher number.</summary>
    public long Sequence { get; set; }

    /// <summary>False if the summary is damaged, or has another version.</summary>
    public bool HasSummary { get; set; }

    /// <summary>None of its lines can be read.</summary>
    public bool IsUnreadable { get; set; }

    /// <summary>The block's sections while it is not in the file: before it is stored, and, for queries that have
    /// listed it, after it was joined with another block.</summary>
    public byte[][]? Sections { get; set; }
}
