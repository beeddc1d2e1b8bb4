using System.Buffers;

namespace Weir.Protocol.Collections;

/// <summary>Rents buffers whose size a sender decides. The shared pool rounds a size up to a power of two, and keeps
/// every size that it gets back, so a few large requests would fill a small heap. Large buffers are therefore allocated
/// exactly, and left to the garbage collector.</summary>
internal static class BufferPool
{
    private const int PooledBytesMin = 2 * 1024 * 1024;
    private const int PooledBytesMax = 32 * 1024 * 1024;
    private const int HeapPerBuffer = 64;

    private static readonly int PooledBytes = 1 << (int)long.Log2(
        Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapPerBuffer, PooledBytesMin, PooledBytesMax));

    public static byte[] Rent(int bytes) =>
        bytes <= PooledBytes ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes);

    /// <param name="buffer">From <see cref="Rent"/> or from the shared pool, or empty.</param>
    public static void Return(byte[] buffer)
    {
        if (buffer.Length > 0 && IsPooled(buffer)) ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Whether the shared pool accepts the buffer.</summary>
    public static bool IsPooled(byte[] buffer) => buffer.Length <= PooledBytes;
}
