using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Collections;
using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>The decompressed body of an OTLP request, in a rented array.</summary>
/// <param name="share">Accounts for the array in the listener's memory budget.</param>
internal sealed class ExportBody(PushShare share) : IDisposable
{
    /// <summary>The initial buffer size. It does not depend on the request's declared length, because a sender can
    /// declare a huge length without sending the data.</summary>
    private const int BufferMin = 4 * 1024;

    /// <summary>The least that a request reserves, because the server also has buffers and objects for it.</summary>
    private const int ReservedMin = 16 * 1024;

    /// <summary>The buffer grows towards the declared length by at most this factor at a time.</summary>
    private const int ClaimMax = 16;

    private byte[] _bytes = [];
    private int _used;
    private bool _isDetached;

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _used);

    public PushShare Share => share;

    /// <summary>Whether the conversion from JSON skipped a field.</summary>
    public bool HasUnknownFields { get; init; }

    /// <summary>Whether invalid Unicode was replaced.</summary>
    public bool IsRepaired { get; set; }

    /// <summary>Reads and decompresses the whole body.</summary>
    /// <param name="length">The length that the request declares, or null if it declares none.</param>
    /// <param name="encoding">The encoding that the request declares, or "" for none.</param>
    /// <param name="bytesMax">The limit on the decompressed size.</param>
    /// <exception cref="UnknownEncodingException"><see cref="BodyEncoding"/> does not support the encoding.</exception>
    /// <exception cref="PushException">The body is not valid in this encoding.</exception>
    /// <exception cref="BodyTooLargeException">The body exceeds <paramref name="bytesMax"/>.</exception>
    /// <exception cref="PushesBusyException">Other requests have used up the memory budget.</exception>
    /// <exception cref="PushTooLargeException">The heap cannot hold the body.</exception>
    public async Task ReadAsync(
        Stream source, long? length, string encoding, long bytesMax, CancellationToken cancel)
    {
        if (length <= bytesMax) share.Expect(length.Value);
        await using var unpacked = BodyEncoding.Open(source, encoding);
        try
        {
            await FillAsync(unpacked, length ?? 0, bytesMax, cancel);
            if (BodyEncoding.IsBlock(encoding)) Unpack(encoding, bytesMax);
        }
        catch (InvalidDataException malformed)
        {
            throw new PushException($"the body is not valid {encoding}: {malformed.Message}");
        }
    }

    /// <summary>Appends bytes that are already in memory.</summary>
    /// <exception cref="PushesBusyException">Other requests have used up the memory budget.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - _used < bytes.Length) Grow(_used + bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(_used));
        _used += bytes.Length;
    }

    /// <summary>Replaces invalid UTF-8 in the strings of the request.</summary>
    /// <returns>False if there was nothing to repair.</returns>
    /// <exception cref="PushesBusyException">Other requests have used up the memory budget.</exception>
    public bool TryRepair(OtlpSignal signal)
    {
        if (ExportRepair.Repair(signal, Bytes) is not { } repaired) return false;
        (_used, IsRepaired) = (0, true);
        Append(repaired);
        return true;
    }

    /// <summary>Transfers the array and its share of the memory budget to the caller.</summary>
    public (byte[] Bytes, PushShare Share) Detach()
    {
        _isDetached = true;
        return (_bytes, share);
    }

    public void Dispose()
    {
        if (_isDetached) return;
        _isDetached = true;
        BufferPool.Return(_bytes);
        share.Dispose();
    }

    private async Task FillAsync(Stream source, long claimed, long bytesMax, CancellationToken cancel)
    {
        while (true)
        {
            if (_used == _bytes.Length)
            {
                var room = Math.Max(_bytes.Length * 2L, Math.Min(claimed + 1, _bytes.Length * (long)ClaimMax));
                Grow(Math.Min(Math.Max(room, BufferMin), bytesMax + 1));
            }

            var read = await source.ReadAsync(_bytes.AsMemory(_used), cancel);
            if (read == 0) return;
            _used += read;
            if (_used > bytesMax) throw new BodyTooLargeException(bytesMax);
        }
    }

    /// <summary>Replaces the compressed block with its decompressed content.</summary>
    private void Unpack(string encoding, long bytesMax)
    {
        var length = BodyEncoding.RoomFor(encoding, Bytes);
        // For zstd, the length may be just an upper bound, because the sender need not declare the size. So decompress
        // the block, and see whether it fits.
        if (length > bytesMax && encoding != BodyEncoding.Zstd) throw new BodyTooLargeException(bytesMax);
        var room = (int)Math.Min(length, bytesMax);
        share.Hold(_bytes.Length + (long)room);
        var packed = _bytes;
        var unpacked = Rent(room);
        var fits = BodyEncoding.TryUnpack(encoding, Bytes, unpacked.AsSpan(0, room), out var written);
        (_bytes, _used) = (unpacked, written);
        BufferPool.Return(packed);
        if (!fits) throw new BodyTooLargeException(bytesMax);
        share.Hold(room);
    }

    private void Grow(long bytes)
    {
        share.Hold(Math.Max(_bytes.Length + bytes, ReservedMin));
        var grown = Rent((int)bytes);
        Bytes.CopyTo(grown);
        BufferPool.Return(_bytes);
        _bytes = grown;
        share.Hold(Math.Max(bytes, ReservedMin));
    }

    private byte[] Rent(int bytes)
    {
        try
        {
            return BufferPool.Rent(bytes);
        }
        catch (OutOfMemoryException)
        {
            throw share.ExplainFailedAllocation();
        }
    }
}

/// <summary>A request exceeds the listener's size limit.</summary>
internal sealed class BodyTooLargeException(long bytesMax)
    : Exception($"received message larger than max ({bytesMax} bytes)");
