using System.Buffers;
using System.Diagnostics;

namespace Weir.Routing.Foundation.Ports;

/// <summary>An encoded, compressed piece of a push or write request, on its way from a
/// builder to its endpoints.</summary>
/// <remarks>Several holders share it. Each releases it once. After the last release its memory is used again.</remarks>
/// <param name="endpoints">The endpoints that need it. Each acknowledges it by itself.</param>
/// <param name="body">A Snappy block with its preamble. It never changes.</param>
public class Fragment(
    FragmentKey key, IReadOnlyList<string> endpoints, FragmentFacts facts, ReadOnlyMemory<byte> body)
{
    private int _holders = 1;

    /// <summary>Grows in the order of commits. A lane sends in this order. 0 until the spool sets it.</summary>
    public long Id { get; set; }

    /// <summary>When the spool stored it, by this node's clock.</summary>
    public DateTimeOffset StoredAt { get; set; }

    /// <summary>The component that read its lines; "" when it is not known.</summary>
    public string Source { get; set; } = "";

    /// <summary>The ledger's account of its lines, a number from the spool; 0: none.</summary>
    public long Account { get; set; }

    /// <summary>The hour of the account, since the Unix epoch.</summary>
    public long Hour { get; set; }

    /// <summary>Its entries by stream and hour, for whoever stores it first; else empty.</summary>
    public IReadOnlyList<StreamCount> Streams { get; init; } = [];

    /// <summary>The elements of a Loki push, in order; null where it would have to be decoded to tell.</summary>
    internal StreamElement[]? Elements { get; set; }

    /// <summary>In order; empty if it has only one, or they are unknown. Not stored.</summary>
    internal FragmentSection[] Sections { get; set; } = [];

    /// <summary>Some lines were in their file before Weir opened it. Not stored.</summary>
    internal bool HasOldLines { get; init; }

    public FragmentKey Key => key;

    public IReadOnlyList<string> Endpoints { get; internal set; } = endpoints;

    /// <summary>Endpoints that have no entry for its tenant. While the fragment is stored, their copies follow a
    /// change of <c>other_tenants</c> or of the entries.</summary>
    internal IReadOnlyList<string> UnlistedAt { get; set; } = [];

    /// <summary>A fragment with the same entries under another tenant, or 0. The commit deletes it for all its
    /// endpoints, and moves its counts to this fragment's tenant.</summary>
    internal long ReplacedId { get; init; }

    public FragmentFacts Facts => facts;

    /// <summary>The request before it was compressed, in memory of the shared pool; empty when it is not at
    /// hand.</summary>
    public ArraySegment<byte> Plain { get; init; } = [];

    /// <summary>Bytes of memory that it takes.</summary>
    public int BytesHeld => body.Length + Plain.Count;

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

    /// <summary>Called by the last release.</summary>
    protected virtual void GiveBack()
    {
        if (Plain.Count > 0) ArrayPool<byte>.Shared.Return(Plain.Array!);
        if (Rented is not { } rented) return;
        Rented = null;
        ArrayPool<byte>.Shared.Return(rented);
    }
}
