using System.Buffers;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Otlp;

namespace Weir.Node.OpenTelemetry.Receiving;

/// <summary>A request as it came, unpacked, in memory of the shared pool.</summary>
/// <param name="share">Holds what the memory takes.</param>
internal sealed class ExportBody(PushShare share) : IDisposable
{
    /// <summary>Taken before any of a body has come: a claimed length costs the sender nothing.</summary>
    private const int BufferMin = 32 * 1024;

    /// <summary>Of a claimed length: so many times what has come is taken at once.</summary>
    private const int ClaimMax = 32;

    private byte[] _bytes = [];
    private int _used;
    private bool _isDetached;

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _used);

    /// <summary>Whether the conversion from JSON skipped a field.</summary>
    public bool HasUnknownFields { get; init; }

    /// <summary>Whether invalid Unicode was replaced.</summary>
    public bool IsRepaired { get; set; }

    /// <summary>Reads to the end.</summary>
    /// <param name="length">As the request claims it; null: it does not say.</param>
    /// <param name="encoding">As the request names it; "" for none.</param>
    /// <param name="bytesMax">Unpacked.</param>
    /// <exception cref="UnknownEncodingException">The encoding is none of <see cref="BodyEncoding"/>.</exception>
    /// <exception cref="PushException">The body is not of this encoding.</exception>
    /// <exception cref="BodyTooLargeException">It is larger.</exception>
    /// <exception cref="PushesBusyException">Others hold too much.</exception>
    public async Task ReadAsync(
        Stream source, long? length, string encoding, long bytesMax, CancellationToken cancel)
    {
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

    /// <summary>Takes bytes that are there already.</summary>
    /// <exception cref="PushesBusyException">Others hold too much.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - _used < bytes.Length) Grow(_used + bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(_used));
        _used += bytes.Length;
    }

    /// <summary>Replaces invalid UTF-8 in the strings of the request.</summary>
    /// <returns>False if there is none.</returns>
    /// <exception cref="PushesBusyException">Others hold too much.</exception>
    public bool TryRepair(OtlpSignal signal)
    {
        if (ExportRepair.Repair(signal, Bytes) is not { } repaired) return false;
        (_used, IsRepaired) = (0, true);
        Append(repaired);
        return true;
    }

    /// <summary>Hands over the memory and what it holds of the budget.</summary>
    public (byte[] Bytes, PushShare Share) Detach()
    {
        _isDetached = true;
        return (_bytes, share);
    }

    public void Dispose()
    {
        if (_isDetached) return;
        _isDetached = true;
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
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

    /// <summary>Puts what a block holds in its place.</summary>
    private void Unpack(string encoding, long bytesMax)
    {
        var length = BodyEncoding.RoomFor(encoding, Bytes);
        // Of zstd that is more than it holds, where its sender did not know either.
        if (length > bytesMax && encoding != BodyEncoding.Zstd) throw new BodyTooLargeException(bytesMax);
        var room = (int)Math.Min(length, bytesMax);
        share.Hold(_bytes.Length + (long)room);
        var packed = _bytes;
        var unpacked = ArrayPool<byte>.Shared.Rent(room);
        var fits = BodyEncoding.TryUnpack(encoding, Bytes, unpacked.AsSpan(0, room), out var written);
        (_bytes, _used) = (unpacked, written);
        ArrayPool<byte>.Shared.Return(packed);
        if (!fits) throw new BodyTooLargeException(bytesMax);
        share.Hold(room);
    }

    private void Grow(long bytes)
    {
        share.Hold(bytes);
        var grown = ArrayPool<byte>.Shared.Rent((int)bytes);
        Bytes.CopyTo(grown);
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = grown;
    }
}

/// <summary>A request is larger than the listener takes.</summary>
internal sealed class BodyTooLargeException(long bytesMax)
    : Exception($"received message larger than max ({bytesMax} bytes)");
