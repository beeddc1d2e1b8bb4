using System.Diagnostics;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Bounds the fragment bodies that all lanes together keep in memory for their writers.</summary>
internal sealed class Window(long bytesMax = Window.BytesMax)
{
    /// <summary>The default limit, 8 MiB of pooled arrays. They are at least half full, so the window has room for the
    /// 4 MiB of the largest usual commit.</summary>
    public const long BytesMax = 8 * 1024 * 1024;

    private const int LargeReadsMax = 2;

    private long _bytes;

    /// <summary>Limits the number of lanes that hold more of their backlog in memory than one push needs.</summary>
    public ByteGate LargeReads { get; } = new(bytesMax: 0, LargeReadsMax);

    public long Bytes => Volatile.Read(ref _bytes);

    public bool TryTake(int bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= bytesMax) return true;
        Interlocked.Add(ref _bytes, -bytes);
        return false;
    }

    public void Return(int bytes)
    {
        var left = Interlocked.Add(ref _bytes, -bytes);
        Debug.Assert(left >= 0, "more was given back than taken");
    }
}
