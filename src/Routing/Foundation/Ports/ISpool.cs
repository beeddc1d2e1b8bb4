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
/// <param name="Tenant">As in the <see cref="FragmentKey"/>: "" if the entries name no tenant. The endpoint may then
/// use its default.</param>
public readonly record struct LaneKey(string Destination, string Endpoint, string Tenant, int Partition)
{
    /// <summary>The endpoint of fragments that an agent hands to the broker. Only writers know the real
    /// endpoints.</summary>
    public const string Broker = "@broker";

    /// <summary>The endpoint name of the lanes in which spans wait until tail sampling decides whether to keep their
    /// trace.</summary>
    public const string Decision = "@decision";

    /// <summary>The endpoint of a host's fragments until the writers of its fleet have reported their
    /// endpoints.</summary>
    internal const string Writers = "@writers";

    /// <summary>The endpoint of entries that no endpoint accepts, because those on their route skip the
    /// tenant.</summary>
    internal const string Unrouted = "@unrouted";

    /// <summary>A destination has at most 1,024 partitions.</summary>
    internal const int PartitionBits = 10;

    /// <summary>The endpoint's name with any secrets hidden, for logs, metrics and API responses.</summary>
    internal string ShownEndpoint => DisplayUrl.ShowEndpoint(Endpoint);

    /// <summary>Whether the lane's fragments are for a destination as a whole, and not for one endpoint.</summary>
    internal bool IsUnassigned => Carrier.Placeholders.Contains(Endpoint);

    /// <summary>Whether the lane holds a single stream or series that was moved out of its ordinary lane
    /// (<see cref="Origin"/>), because the endpoint keeps failing on it and it would block the other streams.</summary>
    internal bool IsSetAside => Partition < 0;

    /// <inheritdoc cref="PartitionNumber.GetSide"/>
    internal int Side => PartitionNumber.GetSide(Partition);

    /// <summary>The key that stands for all partitions of this endpoint and tenant.</summary>
    internal LaneKey Whole => this with { Partition = 0 };

    /// <summary>For a set-aside lane, the ordinary lane that its stream came from.</summary>
    internal LaneKey Origin => this with { Partition = Partition & ((1 << PartitionBits) - 1) };

    /// <param name="number">Identifies the set-aside lane among those of this lane. Only its low 21 bits are
    /// used.</param>
    internal LaneKey GetSetAside(int number) =>
        this with { Partition = int.MinValue | (number << PartitionBits) | Origin.Partition };
}

/// <summary>What is known of a fragment without decoding it.</summary>
/// <param name="UncompressedLength">The size of the uncompressed request in bytes.</param>
/// <param name="Entries">The number of log entries or samples.</param>
/// <param name="LineBytes">The bytes that count towards limits. For logs, only the text of the lines, as in Loki's
/// limits and Alloy's <c>batch_size</c>. For samples, the whole request.</param>
/// <param name="TimestampMin">Oldest entry, ns since the epoch.</param>
/// <param name="TimestampMax">Newest entry, ns since the epoch.</param>
public readonly record struct FragmentFacts(
    int UncompressedLength, int Entries, int LineBytes, long TimestampMin, long TimestampMax)
{
    public static FragmentFacts Of(in FragmentHeader header) => new(
        header.UncompressedLength, header.EntryCount, header.LineBytes, header.TimestampMin, header.TimestampMax);

    /// <summary>Creates a header for <see cref="FragmentMessage.Write"/>, which fills in the payload's length and
    /// checksum.</summary>
    /// <param name="destination">The id of the fragment's destination.</param>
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
    /// <summary>The number of entries that the endpoint did not accept. They are now dead letters, or wait in a lane of
    /// their own (<see cref="LaneKey.IsSetAside"/>).</summary>
    public long Refused { get; init; }

    /// <summary>The bytes of the lines counted in <see cref="Refused"/>.</summary>
    public long RefusedBytes { get; init; }

    /// <summary>Entries that were not sent, because an operator has discarded their streams.</summary>
    internal int Discarded { get; init; }

    internal int DiscardedBytes { get; init; }

    /// <summary>The ledger's outcome for the remaining entries; null if the endpoint has them.</summary>
    public string? Outcome { get; init; }

    /// <summary>The number of entries in the fragment's ledger account that count as delivered without proof.</summary>
    internal long Unverified { get; init; }
}

/// <summary>What has been tried with a dead letter. The spool stores the numeric values.</summary>
public enum LetterState : byte
{
    /// <summary>The letter's reason decides its next step.</summary>
    Rejected = 0,

    /// <summary>The remedies of a push, such as a time shard, have not been tried on the entries.</summary>
    Untried = 1,

    /// <summary>The letter waits for an operator, whatever its reason.</summary>
    Shelved = 2,

    /// <summary>A copy of entries that a URL which accepts any request has accepted. They count as delivered, so the
    /// copy is not listed or counted as a dead letter.</summary>
    Copy = 3,
}

/// <summary>Entries that an endpoint has rejected, stored with the reason.</summary>
/// <param name="Body">A Snappy block of a request with just these entries.</param>
/// <param name="Reason">The reason as it appears in metrics: <c>ingester_error</c>, <c>rate_limited</c>…</param>
/// <param name="Detail">What the endpoint answered, cut to 1 KiB; never a secret.</param>
public sealed record DeadLetter(
    LaneKey Lane, FragmentFacts Facts, ReadOnlyMemory<byte> Body,
    string Reason, int StatusCode, string Detail, DateTimeOffset At)
{
    /// <summary>The ledger account of the entries, which is that of their fragment; 0 if there is none.</summary>
    public long Account { get; init; }

    /// <summary>The component that read the lines. Set only if they never were in a fragment.</summary>
    public string Source { get; init; } = "";

    /// <summary>The fragment in which the entries arrived through the broker; null if they did not come that
    /// way.</summary>
    public FragmentFields? CameWith { get; init; }

    public LetterState State { get; init; }

    /// <summary>Whether an earlier attempt may have stored the entries, so that a resend has to look them up
    /// first.</summary>
    public bool IsInDoubt { get; init; }
}

/// <summary>A dead letter as the spool lists it.</summary>
public sealed record StoredDeadLetter(long Id, DeadLetter Letter);

/// <summary>A stored dead letter without its body.</summary>
/// <param name="BodyBytes">The length of the body; 0 if the disk has lost the entries.</param>
/// <param name="Stream">The <see cref="StreamElement.Hash"/> of the letter's largest stream; 0 if it is
/// unknown.</param>
internal sealed record LetterHeader(long Id, DeadLetter Letter, int BodyBytes, int Stream);

/// <summary>What becomes of the entries that leave a dead letter.</summary>
internal enum LetterExit : byte
{
    /// <summary>They are in the new fragments of the same transaction.</summary>
    Resent,

    /// <summary>A query has found them at the endpoint.</summary>
    Found,

    Discarded,
}

/// <summary>Replaces a dead letter with letters that have some, all or none of its entries.</summary>
/// <param name="Rest">The letters that stay. The first one keeps the id.</param>
internal sealed record RevisedLetter(StoredDeadLetter Before, LetterExit Exit, IReadOnlyList<DeadLetter> Rest);

/// <summary>Lines of a dead letter that are resent with changed labels.</summary>
/// <param name="Streams">The counts of the lines under their old labels.</param>
/// <param name="IsAudited">Whether the new fragments carry stream counts for the new labels. If false, audits leave
/// these lines out when they compare the counts with the endpoint.</param>
internal sealed record RelabeledLetter(FragmentKey Key, IReadOnlyList<StreamCount> Streams, bool IsAudited);

/// <summary>One atomic, durable write to the spool. The caller may reuse its memory once the commit returns.</summary>
public sealed record SpoolTransaction
{
    public IReadOnlyList<Fragment> Fragments { get; init; } = [];
    public IReadOnlyList<SourcePosition> Positions { get; init; } = [];

    /// <summary>Sources whose positions are removed. This happens before <see cref="Positions"/> are written, because
    /// the same source may have started again.</summary>
    public IReadOnlyList<SourceKey> Forgotten { get; init; } = [];
    public IReadOnlyList<Acknowledgement> Acknowledged { get; init; } = [];
    public IReadOnlyList<DeadLetter> DeadLetters { get; init; } = [];

    /// <summary>A letter that was changed or removed since it was read is skipped. If entries of it are resent, the
    /// commit fails instead.</summary>
    internal IReadOnlyList<RevisedLetter> Revised { get; init; } = [];

    internal IReadOnlyList<RelabeledLetter> Relabeled { get; init; } = [];

    /// <summary>Notes for the ledger, which are recorded under the hour of this commit.</summary>
    public IReadOnlyList<LedgerNote> Notes { get; init; } = [];
}

/// <summary>The backlog of one lane.</summary>
/// <param name="FirstId">The lowest fragment id in the backlog.</param>
/// <param name="LastId">The highest fragment id in the backlog.</param>
public readonly record struct LaneBacklog(
    LaneKey Lane, long Fragments, long Bytes, long FirstId, long LastId, DateTimeOffset OldestAt)
{
    /// <summary>The lines, samples or spans in its fragments.</summary>
    public long Entries { get; init; }

    /// <summary>The last id given to <see cref="ISpool.NoteSending"/>. Waiting fragments up to here may have reached
    /// the endpoint. 0 when nothing was sent.</summary>
    public long BegunTo { get; init; }

    /// <summary>The time from the first to the last fragment, less the time in which the node was stopped. Set only for
    /// lanes of traces.</summary>
    internal TimeSpan? InputTime { get; init; }
}

/// <summary>A row of the ledger.</summary>
/// <param name="Hour">The start of the hour in which the lines were stored or dropped.</param>
/// <param name="Note">The outcome of the lines.</param>
public readonly record struct LedgerRow(DateTimeOffset Hour, LedgerNote Note);

/// <summary>The rows that were read from a ledger.</summary>
/// <param name="Since">The beginning of the first hour that counts. It is later than asked for when older hours were
/// deleted to save space.</param>
public sealed record LedgerRows(DateTimeOffset Since, IReadOnlyList<LedgerRow> Rows);

/// <param name="Bytes">The size on disk, including dead letters up to their quota. Further letters and all copies
/// count as free space, because new fragments evict them.</param>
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

    /// <summary>The number of letters with the state <see cref="LetterState.Copy"/>.</summary>
    internal long Copies { get; init; }
}

/// <param name="Fragments">The number of fragments whose bytes are missing, damaged or unreadable.</param>
/// <param name="Entries">The number of entries in those fragments.</param>
/// <param name="LastAt">When the last lost fragment was detected.</param>
public readonly record struct SpoolLosses(long Fragments, long Entries, DateTimeOffset LastAt)
{
    internal static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    /// <summary>Returns a message about the losses; null if nothing was lost in the last hour.</summary>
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
    /// <param name="afterId">Only fragments with a higher id are returned.</param>
    /// <param name="bytesMax">The limit on the total size of the bodies. One fragment is returned even if it is
    /// larger.</param>
    /// <exception cref="IOException">The disk failed: try again. A fragment that stays unreadable becomes a dead
    /// letter without a body, and leaves the lane.</exception>
    ValueTask<IReadOnlyList<Fragment>> ReadAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel);

    /// <summary>Lists the backlog of each lane. Lane writers start from this list, and gauges show it.</summary>
    ValueTask<IReadOnlyList<LaneBacklog>> ListBacklogsAsync(CancellationToken cancel);

    /// <summary>Call it before a push begins, with the highest id in the push. Any thread can call it; it does not
    /// wait.</summary>
    /// <remarks>The note survives a crash of the process. After a power failure it may be missing; then the fragment
    /// is sent again without a check whether it arrived.</remarks>
    void NoteSending(LaneKey lane, long fragmentId);

    /// <summary>Moves a lane's whole backlog to the lanes of the given endpoints, together with its send mark. Durable
    /// and atomic. Call it between commits.</summary>
    /// <exception cref="IOException">The disk failed or has no room; nothing changed.</exception>
    ValueTask AssignAsync(LaneKey lane, IReadOnlyList<string> endpoints, CancellationToken cancel) =>
        throw new NotSupportedException("this spool does not support hosts in a fleet");

    /// <summary>Like <see cref="AssignAsync"/>, but omits the fragments that a target already has in its backlog or has
    /// acknowledged.</summary>
    internal ValueTask MoveAsync(LaneKey lane, IReadOnlyList<CopyTarget> targets, CancellationToken cancel) =>
        AssignAsync(lane, [.. targets.Where(one => !one.IsSkipped).Select(one => one.Endpoint)], cancel);

    /// <summary>Like <see cref="ReadAsync"/>, but also returns the entries that are not in the lane's
    /// <see cref="EntrySlice"/> of a fragment.</summary>
    internal ValueTask<IReadOnlyList<Fragment>> ReadWholeAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel);

    /// <summary>Like <see cref="MoveAsync"/> for some fragments of a lane, but gives each target only its share of the
    /// entries that the lane has.</summary>
    /// <param name="restTo">The endpoint whose lane keeps the entries that no target takes.</param>
    /// <returns>The number of fragments of which a target has taken entries.</returns>
    internal ValueTask<int> DivideAsync(
        LaneKey lane, IReadOnlyList<FragmentDivision> divisions, string restTo, CancellationToken cancel);

    internal ValueTask<IReadOnlyList<UnlistedCopies>> ListUnlistedAsync(CancellationToken cancel) => new([]);

    /// <summary>Applies a new rule to the <see cref="UnlistedCopies"/> of a lane. Call it between commits.</summary>
    /// <param name="rule">How the lane's endpoint treats the tenant now.</param>
    /// <exception cref="IOException">The disk failed or has no room; nothing changed.</exception>
    internal ValueTask ReviseUnlistedAsync(LaneKey lane, CopyTarget rule, CancellationToken cancel) => default;

    /// <summary>Lists faults for the data that this node has lost, or whose delivery it could not verify, in the last
    /// hour, also before a restart. It does no I/O.</summary>
    internal IEnumerable<Fault> ListLosses() => [];

    /// <summary>Measures the free disk space again, which may change the budget.</summary>
    internal void MeasureBudget()
    {
    }

    /// <summary>All positions as they were when the spool was opened. Later ones are only known to the
    /// committer.</summary>
    IReadOnlyList<SourcePosition> PositionsAtOpen { get; }

    /// <summary>Reads a consistent snapshot of the outcomes of each hour's lines. Waiting lines and dead letters are
    /// counted from the spool itself.</summary>
    /// <param name="since">Rows are returned from the start of the hour that contains this time.</param>
    ValueTask<LedgerRows> ReadLedgerAsync(DateTimeOffset since, CancellationToken cancel);

    /// <summary>How many entries of each stream and hour the spool has stored.</summary>
    /// <param name="since">The first hour, as <see cref="StreamCount.HourOf"/> gives it.</param>
    ValueTask<StreamCounts> CountStreamsAsync(int since, CancellationToken cancel);

    /// <summary>Reads dead letters with their bodies, and leaves out copies.</summary>
    /// <param name="afterId">Only letters with a higher id are returned. Pass 0 to start at the first.</param>
    ValueTask<IReadOnlyList<StoredDeadLetter>> ListDeadLettersAsync(
        long afterId, int countMax, CancellationToken cancel);

    /// <summary>Lists dead letters in order of id, without reading their bodies.</summary>
    internal ValueTask<IReadOnlyList<LetterHeader>> ListLetterHeadersAsync(
        long afterId, int countMax, bool withCopies, CancellationToken cancel);

    /// <summary>Reads a dead letter or a copy with its body.</summary>
    internal ValueTask<StoredDeadLetter?> FindDeadLetterAsync(long id, CancellationToken cancel);

    /// <summary>Deletes dead letters permanently. Can be called from any thread.</summary>
    /// <returns>The number of letters that were deleted.</returns>
    ValueTask<int> DiscardDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel);
}

/// <summary>The limit that a full spool has reached.</summary>
public enum SpoolLimit : byte
{
    /// <summary>The spool's own budget of disk space.</summary>
    Budget,

    /// <summary>The disk is full, whether through Weir or other programs.</summary>
    Disk,
}

/// <summary>The spool is full, and accepts no more data for now.</summary>
/// <param name="diskFree">The free space on the disk, in bytes.</param>
public sealed class SpoolFullException(SpoolLimit limit, SpoolUsage usage, long diskFree)
    : IOException(limit == SpoolLimit.Disk
        ? $"the spool's disk is full, {diskFree} bytes are free: writes resume when there is space"
        : $"the spool holds {usage.Bytes} of {usage.BytesMax} bytes: writes resume when the backlog shrinks")
{
    public SpoolLimit Limit { get; } = limit;

    public SpoolUsage Usage { get; } = usage;

    public long DiskFree { get; } = diskFree;
}
