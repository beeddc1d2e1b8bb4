using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>A piece of a push request that the source's loop has encoded for a builder.</summary>
/// <param name="bytes">An array from the shared pool, which is returned when the part is disposed.</param>
internal sealed class EncodedPart(byte[] bytes, FragmentFacts facts) : IBatch
{
    private byte[] _bytes = bytes;

    public FragmentFacts Facts { get; private set; } = facts;

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, BytesUsed);

    /// <inheritdoc/>
    public int Count => Facts.Entries;

    public int BytesUsed => Facts.UncompressedLength;

    /// <inheritdoc/>
    public int BytesHeld => _bytes.Length;

    /// <inheritdoc/>
    public Checkpoint? Checkpoint { get; set; }

    /// <inheritdoc/>
    public ILossCounter? Losses { get; set; }

    /// <inheritdoc/>
    public string Arrival { get; set; } = LedgerOutcome.Read;

    /// <summary>Adds a field of the request that is not an entry.</summary>
    public void Append(ReadOnlySpan<byte> field)
    {
        var used = BytesUsed;
        if (_bytes.Length - used < field.Length)
        {
            var grown = BufferPool.Rent(Math.Max(_bytes.Length * 2, used + field.Length));
            Bytes.CopyTo(grown);
            BufferPool.Return(_bytes);
            _bytes = grown;
        }

        field.CopyTo(_bytes.AsSpan(used));
        Facts = Facts with { UncompressedLength = used + field.Length };
    }

    /// <summary>Transfers the array to the caller, who must return it to the shared pool.</summary>
    public byte[] Detach()
    {
        var bytes = _bytes;
        _bytes = [];
        return bytes;
    }

    public void Dispose()
    {
        if (_bytes.Length > 0) BufferPool.Return(Detach());
        Checkpoint?.Release();
        Checkpoint = null;
    }
}
