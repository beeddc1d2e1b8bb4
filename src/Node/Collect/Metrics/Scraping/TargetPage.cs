using System.Buffers;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>A pooled buffer for a target's metrics page.</summary>
/// <param name="expected">The expected size in bytes. A good estimate avoids leaving outgrown buffers in the
/// pool.</param>
internal sealed class TargetPage(int expected = 0) : IBufferWriter<byte>, IDisposable
{
    /// <summary>The page size limit if <c>body_size_limit</c> is not set: about a million samples.</summary>
    public const long BytesMax = 128L * 1024 * 1024;

    private byte[] _bytes = []; // allocated only when the target responds, which can take seconds
    private int _used;
    private int _counted;

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _used);

    /// <summary>Null if only the configured limit applies.</summary>
    public PageMemory? Memory { get; init; }

    /// <summary>The size limit of the last read, which the heap may have lowered.</summary>
    public MemoryLimit Limit { get; private set; }

    /// <summary>Reads to the end of a body.</summary>
    /// <returns>False if the body exceeds the limit.</returns>
    public async ValueTask<bool> TryReadAsync(Stream body, long limit, CancellationToken cancel)
    {
        var setting = (int)Math.Min(limit, Array.MaxLength - 1);
        Limit = new MemoryLimit(setting, setting, MemoryCosts.PageByte);
        while (true)
        {
            if (_used == _bytes.Length && !TryGrow(setting)) return false;
            var read = await body.ReadAsync(_bytes.AsMemory(_used), cancel);
            if (read == 0) return true;
            _used += read;
            if (_used > Limit.Value) return false;
        }
    }

    public void Advance(int count) => _used += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = _used + Math.Max(sizeHint, 1);
        if (needed > _bytes.Length) Allocate(Math.Max(GetNextSize(), needed));
        return _bytes.AsMemory(_used);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Dispose()
    {
        BufferPool.Return(_bytes);
        _bytes = [];
        _used = 0;
        Memory?.Resize(ref _counted, 0);
    }

    private int GetNextSize() => _bytes.Length == 0
        ? Math.Max(expected, PageMemory.BytesMin) : (int)Math.Min(_bytes.Length * 2L, Array.MaxLength);

    /// <summary>Grows the buffer up to one byte more than the limit, which shows that a body is too large.</summary>
    private bool TryGrow(int setting)
    {
        Limit = Memory?.Grow(ref _counted, GetNextSize(), setting) ?? Limit;
        if (_used > Limit.Value) return false;
        Allocate(Math.Min(GetNextSize(), Limit.Value + 1));
        Memory?.Resize(ref _counted, _bytes.Length);
        return true;
    }

    private void Allocate(int bytes)
    {
        var grown = BufferPool.Rent(bytes);
        Written.CopyTo(grown);
        BufferPool.Return(_bytes);
        _bytes = grown;
    }
}
