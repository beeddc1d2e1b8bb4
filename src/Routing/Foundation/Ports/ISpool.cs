using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Ports;

/// <summary>Entries with the same key go into the same fragments: a destination (the id of a <c>loki.write</c>), a
/// tenant ("" for none) and a partition.</summary>
public readonly record struct FragmentKey(string Destination, string Tenant, int Partition);

/// <summary>An endpoint and a tenant, and a partition where streams are spread over several. Everything in a lane is
/// sent in order, with the same credentials and limits.</summary>
/// <param name="Tenant">As in the <see cref="FragmentKey"/>: "" where entries name none; the endpoint may put its
/// own.</param>
public readonly record struct LaneKey(string Destination, string Endpoint, string Tenant, int Partition)
{
    /// <summary>The endpoint of fragments that an agent hands to the broker. Only writers know the real
    /// endpoints.</summary>
    public const string Broker = "@broker";

    /// <summary>The endpoint of spans that wait until their trace is decided.</summary>
    public const string Decision = "@decision";

    /// <summary>The endpoint of a host's fragments until the writers of its fleet have told their endpoints.</summary>
    internal const string Writers = "@writers";

    /// <summary>The endpoint of fragments whose tenant every endpoint skips.</summary>
    internal const string Unrouted = "@unrouted";

    /// <summary>A destination has at most 1,024 partitions.</summary>
    internal const int PartitionBits = 10;

    /// <summary>The endpoint for logs, metrics and responses.</summary>
    internal string ShownEndpoint => DisplayUrl.ShowEndpoint(Endpoint);

    /// <summary>Its fragments are for a destination as a whole.</summary>
    internal bool IsUnassigned => Carrier.Placeholders.Contains(Endpoint);

    /// <summary>It holds one stream or series that its <see cref="Origin"/> has set aside.</summary>
    internal bool IsSetAside => Partition < 0;

    /// <inheritdoc cref="PartitionNumber.GetSide"/>
    internal int Side => PartitionNumber.GetSide(Partition);

    /// <summary>Stands for all partitions of its endpoint and tenant.</summary>
    internal LaneKey Whole => this with { Partition = 0 };

    /// <summary>Of a set-aside lane: the ordinary lane of its stream.</summary>
    internal LaneKey Origin => this with { Partition = Partition & ((1 << PartitionBits) - 1) };

    /// <param name="number">Its low 21 bits tell the set-aside lanes of this lane apart.</param>
    internal LaneKey GetSetAside(int number) =>
        this with { Partition = int.MinValue | (number << PartitionBits) | Origin.Partition };
}

/// <summary>What is known of a fragment without decoding it.</summary>
/// <param name="UncompressedLength">Bytes of the request.</param>
/// <param name="Entries">Log entries in it, or samples.</param>
/// <param name="LineBytes">Bytes that limits count. For logs, the lines alone, as Loki's limits and Alloy's
/// <c>batch_size</c> do. For samples, the whole request.</param>
/// <param name="TimestampMin">Oldest entry, ns since the epoch.</param>
/// <param name="TimestampMax">Newest entry, ns since the epoch.</param>
public readonly record struct FragmentFacts(
    int UncompressedLength, int Entries, int LineBytes, long TimestampMin, long TimestampMax)
{
    public static FragmentFacts Of(in FragmentHeader header) => new(
        header.UncompressedLength, header.EntryCount, header.LineBytes, header.TimestampMin, header.TimestampMax);

    /// <summary>For <see cref="FragmentMessage.Write"/>, which sets the payload's length and checksum.</summary>
    /// <param name="destination">Whose fragment it is.</param>
    public FragmentHeader ToHeader(string destination) => new()
    {
        Kind = FragmentKinds.Of(destination),
        PayloadLength = 0,
        UncompressedLength = UncompressedLength,
        EntryCount = Entries,
        LineBytes = LineBytes,
        TimestampMin = TimestampMin,
        TimestampMax = TimestampMax,
        PayloadChecksum = 0,
    };
}

/// <summary>The endpoint has the fragment, or it became a dead letter. The spool need not keep it for this endpoint
/// any longer.</summary>
public readonly record struct Acknowledgement(long FragmentId, string Endpoint)
{
    /// <summary>Entries that the endpoint did not take: they are dead letters now, or set aside.</summary>
    public long Refused { get; init; }

    /// <summary>Bytes of their lines.</summary>
    public long RefusedBytes { get; init; }

    /// <summary>Entries that were not sent, because an operator has discarded their streams.</summary>
    internal int Discarded { get; init; }

    internal int DiscardedBytes { get; init; }

    /// <summary>What became of the others, as the ledger says it; null: the endpoint has them.</summary>
    public string? Outcome { get; init; }

    /// <summary>Delivered entries of its account that have no proof.</summary>
    internal long Unverified { get; init; }
}

/// <summary>Entries that an endpoint refused for good, kept with the reason.</summary>
/// <param name="Body">A Snappy block of a request with just these entries.</param>
/// <param name="Reason">The word for metrics: <c>ingester_error</c>, <c>rate_limited</c>…</param>
/// <param name="Detail">What the endpoint answered, cut to 1 KiB; never a secret.</param>
public sealed record DeadLetter(
    LaneKey Lane, FragmentFacts Facts, ReadOnlyMemory<byte> Body,
    string Reason, int StatusCode, string Detail, DateTimeOffset At)
{
    /// <summary>Where the ledger has its entries: that of their fragment. 0: nowhere.</summary>
    public long Account { get; init; }

    /// <summary>The component whose lines it has, where they never were in a fragment.</summary>
    public string Source { get; init; } = "";

    /// <summary>The fragment with which its entries came over the broker; null where they did not.</summary>
    public FragmentFields? CameWith { get; init; }
}

/// <summary>A dead letter as the spool lists it.</summary>
public sealed record StoredDeadLetter(long Id, DeadLetter Letter);

/// <summary>A dead letter of which the endpoint turned out to have entries. Those count as delivered.</summary>
/// <param name="Rest">The entries that the letter keeps; null if there are none.</param>
internal sealed record ConfirmedLetter(StoredDeadLetter Before, Fragment? Rest);

/// <summary>A dead letter whose lines are in the fragments of the same transaction, with other labels.</summary>
/// <param name="Streams">The counts of its lines under their old labels.</param>
/// <param name="IsAudited">The fragments have the new counts. Otherwise an audit does not compare the lines.</param>
internal sealed record RelabeledLetter(long Id, FragmentKey Key, IReadOnlyList<StreamCount> Streams, bool IsAudited);

/// <summary>One atomic, durable step: all of it or nothing. Its memory is the caller's again when the commit
/// returns.</summary>
public sealed record SpoolTransaction
{
    public IReadOnlyList<Fragment> Fragments { get; init; } = [];
    public IReadOnlyList<SourcePosition> Positions { get; init; } = [];

    /// <summary>Removed before <see cref="Positions"/> are written: the same source may have begun anew.</summary>
    public IReadOnlyList<SourceKey> Forgotten { get; init; } = [];
    public IReadOnlyList<Acknowledgement> Acknowledged { get; init; } = [];
    public IReadOnlyList<DeadLetter> DeadLetters { get; init; } = [];

    /// <summary>A letter that has changed or gone since it was read is skipped.</summary>
    internal IReadOnlyList<ConfirmedLetter> Confirmed { get; init; } = [];

    internal IReadOnlyList<RelabeledLetter> Relabeled { get; init; } = [];

    /// <summary>For the ledger, in the hour of this commit.</summary>
    public IReadOnlyList<LedgerNote> Notes { get; init; } = [];
}

/// <summary>The fragments that wait in a lane.</summary>
/// <param name="FirstId">The lowest id that waits.</param>
/// <param name="LastId">The highest id that waits.</param>
public readonly record struct LaneBacklog(
    LaneKey Lane, long Fragments, long Bytes, long FirstId, long LastId, DateTimeOffset OldestAt)
{
    /// <summary>The lines, samples or spans in its fragments.</summary>
    public long Entries { get; init; }

    /// <summary>The last id given to <see cref="ISpool.NoteSending"/>. Waiting fragments up to here may have reached
    /// the endpoint. 0 when nothing was sent.</summary>
    public long BegunTo { get; init; }

    /// <summary>From the first to the last fragment, less the time in which the node was stopped. Only lanes of
    /// traces have it.</summary>
    internal TimeSpan? InputTime { get; init; }
}

/// <summary>A row of the ledger.</summary>
/// <param name="Hour">In which the lines were stored, or dropped: its beginning.</param>
/// <param name="Note">What became of them.</param>
public readonly record struct LedgerRow(DateTimeOffset Hour, LedgerNote Note);

/// <summary>What a ledger has.</summary>
/// <param name="Since">The beginning of the first hour that counts. It is later than asked for when older hours were
/// deleted to save space.</param>
public sealed record LedgerRows(DateTimeOffset Since, IReadOnlyList<LedgerRow> Rows);

/// <param name="Bytes">On disk, dead letters included.</param>
/// <param name="BytesMax">The budget. When it is used up, the spool accepts no fragments and sources stop
/// reading.</param>
public readonly record struct SpoolUsage(
    long Bytes, long BytesMax, long Fragments, long DeadLetters, long DeadLetterBytes)
{
    /// <summary>The budget is smaller than configured, because the disk has less room.</summary>
    public bool IsReduced { get; init; }

    /// <summary>Fragments that the disk has lost since the start.</summary>
    public SpoolLosses Losses { get; init; }

    /// <summary>The part of <see cref="Bytes"/> that is acknowledged and will be reclaimed.</summary>
    internal long FreedBytes { get; init; }
}

/// <param name="Fragments">Whose bytes are gone, damaged or cannot be read.</param>
/// <param name="Entries">In them.</param>
/// <param name="LastAt">When the last one was found.</param>
public readonly record struct SpoolLosses(long Fragments, long Entries, DateTimeOffset LastAt)
{
    internal static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    /// <summary>For people; null where nothing was lost lately.</summary>
    public string? Describe(DateTimeOffset now) => Fragments > 0 && now - LastAt < ShownFor
        ? LossFaults.Damaged.Create().With("count", Entries).Message : null;
}

/// <summary>The node's durable queue of fragments and its source positions.</summary>
/// <remarks>One caller of <see cref="CommitAsync"/> at a time (the committer); reads may come from any thread
/// meanwhile.</remarks>
public interface ISpool : IAsyncDisposable
{
    SpoolUsage Usage { get; }

    /// <summary>Makes the transaction durable, and gives its fragments their ids.</summary>
    /// <exception cref="SpoolFullException">There is no room; nothing changed. Only fragments need room in the budget.
    /// On a full disk, reserved space is used for commits that free some.</exception>
    /// <exception cref="IOException">The disk failed; nothing changed.</exception>
    ValueTask CommitAsync(SpoolTransaction transaction, CancellationToken cancel);

    /// <summary>Reads the next fragments of a lane, in order of id. The caller releases them.</summary>
    /// <param name="afterId">Exclusive.</param>
    /// <param name="bytesMax">Of bodies; one fragment is returned even when it is larger.</param>
    /// <exception cref="IOException">The disk failed: try again. A fragment that stays unreadable becomes a dead
    /// letter without a body, and leaves the lane.</exception>
    ValueTask<IReadOnlyList<Fragment>> ReadAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel);

    /// <summary>Lists what waits, one row for each lane. Writers start from it, and gauges show it.</summary>
    ValueTask<IReadOnlyList<LaneBacklog>> ListBacklogsAsync(CancellationToken cancel);

    /// <summary>Call it before a push begins, with the highest id in the push. Any thread can call it; it does not
    /// wait.</summary>
    /// <remarks>The note survives a crash of the process. After a power failure it may be missing; then the fragment
    /// is sent again without a check whether it arrived.</remarks>
    void NoteSending(LaneKey lane, long fragmentId);

    /// <summary>Gives all that waits in a lane to the lanes of some endpoints, with what is known of pushes that have
    /// begun. It is durable, and all or nothing. Call it between commits.</summary>
    /// <exception cref="IOException">The disk failed or has no room; nothing changed.</exception>
    ValueTask AssignAsync(LaneKey lane, IReadOnlyList<string> endpoints, CancellationToken cancel) =>
        throw new NotSupportedException("this spool does not support hosts in a fleet");

    /// <summary>As <see cref="AssignAsync"/>, but leaves out the fragments that a target is owed already or has
    /// acknowledged.</summary>
    internal ValueTask MoveAsync(LaneKey lane, IReadOnlyList<CopyTarget> targets, CancellationToken cancel) =>
        AssignAsync(lane, [.. targets.Where(one => !one.IsSkipped).Select(one => one.Endpoint)], cancel);

    internal ValueTask<IReadOnlyList<UnlistedCopies>> ListUnlistedAsync(CancellationToken cancel) => new([]);

    /// <summary>Applies a new rule to the <see cref="UnlistedCopies"/> of a lane. Call it between commits.</summary>
    /// <param name="rule">How the lane's endpoint treats the tenant now.</param>
    /// <exception cref="IOException">The disk failed or has no room; nothing changed.</exception>
    internal ValueTask ReviseUnlistedAsync(LaneKey lane, CopyTarget rule, CancellationToken cancel) => default;

    /// <summary>What this node has lost in the last hour, also before a restart. It does no I/O.</summary>
    internal IEnumerable<Fault> ListLosses() => [];

    /// <summary>Measures the free disk space again, which may change the budget.</summary>
    internal void MeasureBudget()
    {
    }

    /// <summary>All positions as they were when the spool was opened. Later ones are only known to the
    /// committer.</summary>
    IReadOnlyList<SourcePosition> PositionsAtOpen { get; }

    /// <summary>What became of the lines of each hour, at one moment. Waiting lines and dead letters are counted from
    /// the spool itself.</summary>
    /// <param name="since">From the hour that it is in.</param>
    ValueTask<LedgerRows> ReadLedgerAsync(DateTimeOffset since, CancellationToken cancel);

    /// <summary>How many entries of each stream and hour the spool has stored.</summary>
    /// <param name="since">The first hour, as <see cref="StreamCount.HourOf"/> gives it.</param>
    ValueTask<StreamCounts> CountStreamsAsync(int since, CancellationToken cancel);

    /// <param name="afterId">Exclusive; 0 from the start.</param>
    ValueTask<IReadOnlyList<StoredDeadLetter>> ListDeadLettersAsync(
        long afterId, int countMax, CancellationToken cancel);

    /// <summary>Turns dead letters into fragments again, for the endpoint that refused them.</summary>
    /// <returns>How many.</returns>
    ValueTask<int> ResendDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel);

    /// <summary>Removes dead letters for good. From any thread.</summary>
    /// <returns>How many.</returns>
    ValueTask<int> DiscardDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel);
}

/// <summary>What the spool has no room in.</summary>
public enum SpoolLimit : byte
{
    /// <summary>What it may take on disk.</summary>
    Budget,

    /// <summary>The disk is full, by Weir or by others.</summary>
    Disk,
}

/// <summary>The spool takes no more for now.</summary>
/// <param name="diskFree">What the disk has free, in bytes.</param>
public sealed class SpoolFullException(SpoolLimit limit, SpoolUsage usage, long diskFree)
    : IOException(limit == SpoolLimit.Disk
        ? $"the spool's disk is full, {diskFree} bytes are free: writes resume when there is space"
        : $"the spool holds {usage.Bytes} of {usage.BytesMax} bytes: writes resume when the backlog shrinks")
{
    public SpoolLimit Limit { get; } = limit;

    public SpoolUsage Usage { get; } = usage;

    public long DiskFree { get; } = diskFree;
}
