using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Weir.Protocol.Collections;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The buffers into which a listener reads from its connections. Kestrel's default would read 4 KiB at a time,
/// at a cost of two system calls each.</summary>
internal sealed class ReceiveBuffers : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    private const int LargeBytes = 64 * 1024;

    /// <summary>The limit on large buffers in use at once. Further connections get small ones, so that thousands of
    /// slow senders do not hold much memory.</summary>
    private const int LargeMax = 64;

    private const int SmallBytes = 4096;

    private int _large; // the number of large buffers in use

    public override int MaxBufferSize => LargeBytes;

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<IMemoryPoolFactory<byte>>(new ReceiveBuffers());

    /// <summary>Returns this pool, which all threads of the listener share.</summary>
    public MemoryPool<byte> Create(MemoryPoolOptions? options) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (Interlocked.Increment(ref _large) <= LargeMax) return new LargeBuffer(this);
        Interlocked.Decrement(ref _large);
        return Shared.Rent(Math.Max(minBufferSize, SmallBytes));
    }

    protected override void Dispose(bool disposing)
    {
        // There is nothing to release, because the buffers belong to the shared pool.
    }

    private sealed class LargeBuffer(ReceiveBuffers owner) : IMemoryOwner<byte>
    {
        private byte[]? _bytes = BufferPool.Rent(LargeBytes);

        public Memory<byte> Memory => _bytes;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _bytes, null) is not { } bytes) return;
            BufferPool.Return(bytes);
            Interlocked.Decrement(ref owner._large);
        }
    }
}
