namespace Weir.Routing.Foundation.Memory;

/// <summary>Counts the buffers of the scrape responses that are being read or parsed. Together they get half of the
/// room. Each gets half of what the others leave of that, so large responses do not crowd out small ones.
/// Thread-safe.</summary>
internal sealed class PageMemory(long roomBytes)
{
    /// <summary>A response of this size always fits, because <see cref="MemoryCosts.Target"/> includes it.</summary>
    public const int BytesMin = 16 * 1024;

    private readonly Lock _gate = new();
    private long _bytes;

    /// <summary>Returns the size limit of a response whose buffer is about to grow.</summary>
    /// <param name="held">What is counted for its buffer. Raised to <paramref name="wanted"/> or to the limit.</param>
    /// <param name="setting">The limit with enough memory.</param>
    public MemoryLimit Grow(ref int held, int wanted, int setting)
    {
        lock (_gate)
        {
            var otherBytes = (_bytes - held) * MemoryCosts.PageByte / 2;
            var fitting = Math.Max((roomBytes - otherBytes) / MemoryCosts.PageByte, BytesMin);
            var limit = (int)Math.Min(fitting, setting);
            Resize(ref held, Math.Max(held, Math.Min(wanted, limit)));
            return new MemoryLimit(limit, setting, MemoryCosts.PageByte) { OtherBytes = otherBytes };
        }
    }

    /// <summary>Records the real size of a buffer, or 0 when it is freed.</summary>
    public void Resize(ref int held, int bytes)
    {
        lock (_gate) _bytes += bytes - held;
        held = bytes;
    }
}
