using Weir.Protocol.Checksums;

namespace Weir.Protocol.Tests.Checksums;

public sealed class Fnv1aTests
{
    [Fact]
    public void The_published_values_come_out()
    {
        Assert.Equal(0x85944171f73967e8, Fnv1a.Add(Fnv1a.Start, "foobar"u8));
        Assert.Equal(0x85944171f73967e8, Fnv1a.Add(Fnv1a.Start, "foobar"));
        Assert.Equal(0xbf9cf968, Fnv1a.Add32(Fnv1a.Start32, "foobar"u8));
    }
}
