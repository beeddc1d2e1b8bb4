using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Protocol.Collections;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>A writer's copy of the fragments that a host has offered. It exists from just before the writer requests
/// their bytes until their outcome is known. The host keeps its own copy.</summary>
/// <remarks>The slot's lock guards everything except the lease and <see cref="Check"/>.</remarks>
internal sealed class Offer
{
    private static long _lastAccount;

    private readonly Lock _memory = new(); // keeps the buffer from being returned during a check
    private readonly TimeProvider _time;
    private readonly string?[] _outcomes; // null while the fragment is unfinished
    private readonly List<OfferedLetter> _letters = [];
    private readonly TaskCompletionSource<Outcome> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int[]? _unverified;
    private string _acceptedBy = "";
    private byte[]? _buffer;
    private long _leasedAt;
    private long _begunTo = long.MinValue;
    private volatile bool _isRevoked;
    private bool _hasExpired;

    /// <param name="proposal">Its sizes must be within the limits.</param>
    public Offer(Caller host, Proposal proposal, Admission room, TimeProvider time)
    {
        (Host, Proposal, Room, _time) = (host, proposal, room, time);
        (Bytes, RequestBytes) = (BytesOf(proposal), RequestBytesOf(proposal));
        _buffer = BufferPool.Rent(Bytes);
        _outcomes = new string?[proposal.Fragments.Count];
        var key = new FragmentKey(proposal.Destination, proposal.Tenant, proposal.Partition);
        var (fragments, offset) = (new List<Fragment>(proposal.Fragments.Count), 0);
        var accounts = new Dictionary<long, long>();
        foreach (var proposed in proposal.Fragments)
        {
            // Give each of the host's ledger accounts an id that is unique on this writer. A dead letter names one
            // account, which then identifies its host.
            if (!accounts.TryGetValue(proposed.Account, out var account))
                accounts[proposed.Account] = account = Interlocked.Increment(ref _lastAccount);
            fragments.Add(new Fragment(key, [], proposed.Contents.ToFacts(), _buffer.AsMemory(offset, proposed.Length))
            {
                Id = proposed.Id, Account = account,
            });
            offset += proposed.Length;
        }

        Fragments = fragments;
        Progress = new OfferProgress(proposal);
    }

    public Caller Host { get; }

    public Proposal Proposal { get; }

    /// <summary>The offer's share of the writer's memory budget.</summary>
    public Admission Room { get; }

    /// <summary>The offered fragments; empty after <see cref="End"/>.</summary>
    public IReadOnlyList<Fragment> Fragments { get; private set; }

    /// <summary>The compressed size of the offer.</summary>
    public int Bytes { get; }

    public int RequestBytes { get; }

    /// <summary>The buffer that receives the bytes of the fragments.</summary>
    public Memory<byte> Bodies => _buffer.AsMemory(0, Bytes);

    /// <summary>Whether this writer has begun a push that includes unfinished fragments of the offer.</summary>
    public bool HasBegun => Unfinished.Any(fragment => fragment.Id <= _begunTo);

    public bool IsInDoubt => Proposal.IsInDoubt || HasBegun;

    /// <summary>The pusher that is delivering the offer; null while it waits for one.</summary>
    public Pusher? Pusher { get; set; }

    public OfferProgress Progress { get; }

    /// <summary>The backlog of the host's lane at the time of the proposal.</summary>
    public SourceBacklog Backlog =>
        new($"{Host.Id} {Proposal.Destination} {Proposal.Tenant} {Proposal.Partition}",
            Math.Max(Proposal.BacklogBytes, 0), TimeSpan.FromSeconds(Proposal.BacklogSeconds))
        {
            AddedBytes = Proposal.HasAddedBytes ? Math.Max(Proposal.AddedBytes, 0) : null,
        };

    public WitnessRequest Witness { get; } = new();

    /// <summary>The streams of the offer for which the endpoint keeps answering with status 500. The host should set
    /// them aside: move each to a lane of its own, so that it does not block the other streams.</summary>
    public IReadOnlyList<string> FailingStreams { get; set; } = [];

    /// <summary>Whether the offer retries a stream that the host has moved to a lane of its own after status 500, and
    /// the endpoint has answered with 500 again.</summary>
    public bool IsStillFailing { get; set; }

    public Task<Outcome> Ended => _ended.Task;

    public bool IsFinished => Array.TrueForAll(_outcomes, outcome => outcome is not null);

    public IEnumerable<Fragment> Unfinished => Fragments.Where((_, i) => _outcomes[i] is null);

    /// <summary>How much longer a push may begin. Zero once the lease is revoked.</summary>
    public TimeSpan LeaseLeft =>
        _isRevoked ? TimeSpan.Zero : OfferLimits.Lease - _time.GetElapsedTime(Volatile.Read(ref _leasedAt));

    public static int BytesOf(Proposal proposal) => proposal.Fragments.Sum(one => one.Length);

    public static int RequestBytesOf(Proposal proposal) =>
        proposal.Fragments.Sum(one => one.Contents.UncompressedLength);

    /// <param name="sentAt">When the heartbeat was sent that the host has answered.</param>
    public void Renew(long sentAt) => Volatile.Write(ref _leasedAt, sentAt);

    public void Revoke() => _isRevoked = true;

    /// <summary>Whether the lease allows another request for a push that is split into several requests and has already
    /// begun. Only the expiry of the lease forbids that. A revocation does not, because the host waits for the outcome
    /// or for the end of the lease.</summary>
    public bool TryContinue()
    {
        _hasExpired |= _time.GetElapsedTime(Volatile.Read(ref _leasedAt)) >= OfferLimits.Lease;
        return !_hasExpired;
    }

    /// <summary>Whether the bytes are those that the host has proposed.</summary>
    public bool HasArrivedWhole() =>
        Fragments.Zip(Proposal.Fragments).All(pair => Crc32C.Of(pair.First.Body.Span) == pair.Second.Checksum);

    /// <summary>Dead-letters each damaged fragment, which could corrupt the other fragments in its push.</summary>
    /// <returns>The defect of the first damaged fragment; null if there is none.</returns>
    public string? Check()
    {
        string? first = null;
        lock (_memory)
        {
            for (var i = 0; _buffer is not null && i < Fragments.Count; i++)
            {
                if (FragmentCheck.FindFault(Fragments[i]) is not { } fault) continue;
                first ??= fault;
                Refuse(Fragments[i], new OfferedLetter
                {
                    Reason = DropReason.Damaged, Detail = $"fragment {Fragments[i].Id} is damaged: {fault}",
                });
                _outcomes[i] = "";
            }
        }

        return first;
    }

    /// <summary>Records as unsent the fragments that no push has included yet. If this writer is killed, the host then
    /// knows that they cannot have reached the endpoint.</summary>
    public void NoteUnsent()
    {
        if (Proposal.IsInDoubt) return;
        foreach (var fragment in Unfinished.Where(fragment => fragment.Id > _begunTo))
            if (Progress.Find(fragment) is null) Progress.Note(fragment, FragmentProgress.Create(EntryState.Unsent));
    }

    /// <summary>Records that a push with this fragment begins.</summary>
    public void Begin(Fragment fragment) => _begunTo = Math.Max(_begunTo, fragment.Id);

    /// <param name="outcome">The outcome's name in the ledger; null if the fragment was delivered or
    /// dead-lettered.</param>
    public void Finish(Fragment fragment, string? outcome) => _outcomes[PlaceOf(fragment)] = outcome ?? "";

    public void Refuse(Fragment fragment, OfferedLetter letter)
    {
        letter.Fragment = PlaceOf(fragment);
        _letters.Add(letter);
    }

    public void AddUnverified(Fragment fragment, UnverifiedLines unverified)
    {
        if (unverified.AcceptedBy.Length > 0) _acceptedBy = unverified.AcceptedBy;
        _unverified ??= new int[Fragments.Count];
        _unverified[PlaceOf(fragment)] += unverified.Lines;
    }

    /// <summary>Releases the memory and publishes the outcome. No push of the offer may be in flight.</summary>
    public void End()
    {
        var outcome = new Outcome
        {
            IsRestInDoubt = HasBegun, FailingStreams = { FailingStreams }, IsStillFailing = IsStillFailing,
            AcceptedBy = _acceptedBy,
        };
        lock (_memory)
        {
            if (_buffer is null) return;
            BufferPool.Return(_buffer);
            _buffer = null;
            // Drop the fragments: they refer to the buffer, and Akka.Streams keeps the last offer reachable.
            Fragments = [];
            outcome.Finished.Add(_outcomes.TakeWhile(one => one is not null));
            if (_unverified is not null) outcome.Unverified.Add(_unverified.Take(outcome.Finished.Count));
            outcome.Letters.Add(_letters.Where(letter => letter.Fragment < outcome.Finished.Count));
        }

        _isRevoked = true;
        Room.Dispose();
        _ended.SetResult(outcome);
        Progress.Due.Set();
    }

    private int PlaceOf(Fragment fragment) => Fragments.TakeWhile(one => !ReferenceEquals(one, fragment)).Count();
}
