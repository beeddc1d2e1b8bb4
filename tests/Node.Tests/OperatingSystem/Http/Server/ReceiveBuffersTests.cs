using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Tests.OperatingSystem.Http.Server;

public sealed class ReceiveBuffersTests
{
    [Fact]
    public void Only_the_first_connections_get_large_buffers()
    {
        using var buffers = new ReceiveBuffers();
        var rented = Enumerable.Range(0, 1000).Select(_ => buffers.Rent()).ToArray();

        Assert.InRange(rented.Sum(buffer => buffer.Memory.Length), 1000 * 4096, 1000 * 4096 + 4 * 1024 * 1024);

        foreach (var buffer in rented) buffer.Dispose();
        using var next = buffers.Rent();
        Assert.Equal(64 * 1024, next.Memory.Length);
    }
}
