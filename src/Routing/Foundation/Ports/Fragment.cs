using System.Diagnostics;
using Weir.Protocol.Collections;

namespace Weir.Routing.Foundation.Ports;

/// <summary>An encoded, compressed piece of a push or write request, on its way from a
/// builder to its endpoints.</summary>
/// <remarks>Reference-counted: each holder releases the fragment once, and the last release returns its memory to the
/// pool.</remarks>
/// <param name="endpoints">The endpoints that must receive the fragment. Each acknowledges it separately.</param>
/// <param name="body">A Snappy block with its preamble. It never changes.</param>
public class Fragment(
    FragmentKey key, IReadOnlyList<string> endpoints, FragmentFacts facts, ReadOnlyMemory<byte> body)
{
    private int _holders = 1;

    /// <summary>The id, which increases in the order of commits. A lane sends in this order. 0 until the spool assigns
    /// it.</summary>
    public long Id { get; set; }

    /// <summary>When the spool stored the fragment, by this node's clock.</summary>
    public DateTimeOffset StoredAt { get; set; }

    /// <summary>The component that read its lines; "" when it is not known.</summary>
    public string Source { get; set; } = "";

    /// <summary>The id of the ledger account in which the fragment's lines are counted; 0 if there is none. The spool
    /// keeps one account for each source component and hour.</summary>
    public long Account { get; set; }

    /// <summary>The hour of the fragment's ledger <see cref="Account"/>, counted from the Unix epoch.</summary>
    public long Hour { get; set; }

    /// <summary>The counts of the entries by stream and hour. Set only for the spool that first stores the fragment;
    /// otherwise empty.</summary>
    public IReadOnlyList<StreamCount> Streams { get; init; } = [];

    /// <summary>The stream elements of a Loki push, in order; null if they are unknown without decoding the
    /// body.</summary>
    internal StreamElement[]? Elements { get; set; }

    /// <summary>The independently compressed sections, in order; empty if there is only one, or if they are unknown.
    /// Not stored in the spool.</summary>
    internal FragmentSection[] Sections { get; set; } = [];

    /// <summary>Whether some lines were already in their file when Weir opened it. Not stored in the spool.</summary>
    internal bool HasOldLines { get; init; }

    /// <summary>Whether the tenant exceeds <c>max_tenants</c>, and gets no lane. The commit that stores such a fragment
    /// also turns it into dead letters. Not stored in the spool.</summary>
    internal bool IsSurplus { get; set; }

    public FragmentKey Key => key;

    public IReadOnlyList<string> Endpoints { get; internal set; } = endpoints;

    /// <summary>The endpoints whose configuration does not list this fragment's tenant. If their tenants or
    /// <c>other_tenants</c> change while the fragment is stored, it is held, skipped or sent accordingly.</summary>
    internal IReadOnlyList<string> UnlistedAt { get; set; } = [];

    /// <summary>Identifies the routes that chose <see cref="Endpoints"/>; "" if there were none. Not stored in the
    /// spool.</summary>
    internal string RoutedBy { get; set; } = "";

    /// <summary>Whether the samples were relabeled for their endpoints, so that routes cannot be evaluated again. Not
    /// stored in the spool.</summary>
    internal bool KeepsEndpoints { get; set; }

    /// <summary>The entries of the endpoints that get only some; null if all endpoints get the whole fragment. Set only
    /// for the commit that stores the fragment.</summary>
    internal IReadOnlyDictionary<string, EntrySlice>? Slices { get; set; }

    internal EntrySlice Whole => EntrySlice.CreateWhole(facts.Entries, facts.LineBytes);

    /// <summary>The id of a fragment with the same entries under another tenant, or 0. The commit deletes that fragment
    /// for all its endpoints, and moves its counts to this fragment's tenant.</summary>
    internal long ReplacedId { get; init; }

    public FragmentFacts Facts => facts;

    /// <summary>The uncompressed request, in memory from the shared pool; empty if it is not available.</summary>
    public ArraySegment<byte> Plain { get; init; } = [];

    /// <summary>The bytes of memory that the fragment holds.</summary>
    public int BytesHeld => body.Length + Plain.Count;

    /// <summary><see cref="BytesHeld"/> with the unused rest of the body's array. The pool rounds a size up to a power
    /// of two, so a body of 260 KiB takes 512 KiB. The value does not change until the last release.</summary>
    internal int BytesReserved => (Rented?.Length ?? body.Length) + Plain.Count;

    /// <exception cref="ObjectDisposedException">All holders have released it.</exception>
    public ReadOnlyMemory<byte> Body
    {
        get
        {
            ObjectDisposedException.ThrowIf(Volatile.Read(ref _holders) <= 0, this);
            return body;
        }
    }

    /// <summary>The array behind the body, when it is rented from the shared pool. The last
    /// release returns it.</summary>
    public byte[]? Rented { private get; set; }

    internal EntrySlice GetSlice(string endpoint) => Slices?.GetValueOrDefault(endpoint, Whole) ?? Whole;

    public void Retain()
    {
        var holders = Interlocked.Increment(ref _holders);
        Debug.Assert(holders > 1, "held again after the last release: others may use its memory already");
    }

    public void Release()
    {
        var left = Interlocked.Decrement(ref _holders);
        Debug.Assert(left >= 0, "released more often than held: others may use its memory already");
        if (left == 0) GiveBack();
    }

    /// <summary>Returns the fragment's memory to the pool. Called by the last release.</summary>
    protected virtual void GiveBack()
    {
        if (Plain.Count > 0) BufferPool.Return(Plain.Array!);
        if (Rented is not { } rented) return;
        Rented = null;
        BufferPool.Return(rented);
    }
}
