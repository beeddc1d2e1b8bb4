using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Weir.Node.Platform.Http.Server;

/// <summary>Memory into which a listener reads from its connections. Kestrel would read pieces of 4 KiB, and each
/// costs two system calls.</summary>
internal sealed class ReceiveBuffers : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    private const int LargeBytes = 64 * 1024;

    /// <summary>In use at once. Further connections get small ones: thousands of slow senders must not hold
    /// much.</summary>
    private const int LargeMax = 64;

    private const int SmallBytes = 4096;

    private int _large; // in use

    public override int MaxBufferSize => LargeBytes;

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<IMemoryPoolFactory<byte>>(new ReceiveBuffers());

    /// <summary>One pool for all threads of the listener.</summary>
    public MemoryPool<byte> Create(MemoryPoolOptions? options) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (Interlocked.Increment(ref _large) <= LargeMax) return new LargeBuffer(this);
        Interlocked.Decrement(ref _large);
        return Shared.Rent(Math.Max(minBufferSize, SmallBytes));
    }

    protected override void Dispose(bool disposing)
    {
        // Buffers are of the shared pool.
    }

    private sealed class LargeBuffer(ReceiveBuffers owner) : IMemoryOwner<byte>
    {
        private byte[]? _bytes = ArrayPool<byte>.Shared.Rent(LargeBytes);

        public Memory<byte> Memory => _bytes;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _bytes, null) is not { } bytes) return;
            ArrayPool<byte>.Shared.Return(bytes);
            Interlocked.Decrement(ref owner._large);
        }
    }
}
