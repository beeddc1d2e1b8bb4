using System.Buffers;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>A pooled buffer for a target's metrics page.</summary>
/// <param name="expected">The expected size in bytes. A good estimate avoids leaving outgrown buffers in the
/// pool.</param>
internal sealed class TargetPage(int expected = 0) : IBufferWriter<byte>, IDisposable
{
    private const int BytesMin = 16 * 1024;

    /// <summary>The page size limit if <c>body_size_limit</c> is not set: about a million samples.</summary>
    public const long BytesMax = 128L * 1024 * 1024;

    private byte[] _bytes = []; // allocated only when the target responds, which can take seconds
    private int _used;
    private int _bytesMax = int.MaxValue; // the body size limit plus 1; the buffer stops doubling there

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _used);

    /// <summary>Null if only the configured limit applies.</summary>
    public HeapRoom? Room { get; init; }

    /// <summary>The size limit of the last read, which the heap may have lowered.</summary>
    public MemoryLimit Limit { get; private set; }

    /// <summary>Reads to the end of a body.</summary>
    /// <returns>False if the body exceeds the limit.</returns>
    public async ValueTask<bool> TryReadAsync(Stream body, long limit, CancellationToken cancel)
    {
        var setting = (int)Math.Min(limit, Array.MaxLength - 1);
        Limit = Room?.Fit(setting, MemoryCosts.PageByte) ?? new MemoryLimit(setting, setting, MemoryCosts.PageByte);
        _bytesMax = Limit.Value + 1;
        while (true)
        {
            var read = await body.ReadAsync(GetMemory(), cancel);
            if (read == 0) return true;
            _used += read;
            if (_used > Limit.Value) return false;
        }
    }

    public void Advance(int count) => _used += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_bytes.Length - _used < Math.Max(sizeHint, 1)) Grow(sizeHint);
        return _bytes.AsMemory(_used);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Dispose()
    {
        BufferPool.Return(_bytes);
        _bytes = [];
        _used = 0;
    }

    private void Grow(int sizeHint)
    {
        var wanted = _bytes.Length == 0 ? Math.Max(expected, BytesMin) : Math.Min(_bytes.Length * 2L, _bytesMax);
        var grown = BufferPool.Rent((int)Math.Max(wanted, _used + Math.Max(sizeHint, 1)));
        Written.CopyTo(grown);
        BufferPool.Return(_bytes);
        _bytes = grown;
    }
}
