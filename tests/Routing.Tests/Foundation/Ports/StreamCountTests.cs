using System.Runtime.CompilerServices;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Foundation.Ports;

public sealed class StreamCountTests
{
    private const int LargeObjectBytes = 85_000;

    [Fact]
    public void The_counts_of_a_thousand_streams_are_not_a_large_object() =>
        Assert.InRange(1000 * Unsafe.SizeOf<StreamCount>(), 0, LargeObjectBytes);
}
