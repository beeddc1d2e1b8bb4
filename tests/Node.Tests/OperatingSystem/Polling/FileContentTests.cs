using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.OperatingSystem.Polling;

public sealed class FileContentTests
{
    [Fact]
    public async Task A_small_heap_lowers_the_size_limit()
    {
        var bytes = new byte[2 << 20];

        var refusal = await Assert.ThrowsAsync<ComponentException>(() => ReadAsync(heapBytes: 16 << 20));

        Assert.Equal("component.memory_limit", refusal.Fault!.Code);
        Assert.Equal(bytes.Length, (await ReadAsync(heapBytes: 32 << 20)).Length);

        async Task<byte[]> ReadAsync(long heapBytes) =>
            await FileContent.ReadAsync("list", new MemoryStream(bytes), new HeapRoom(heapBytes), default);
    }
}
