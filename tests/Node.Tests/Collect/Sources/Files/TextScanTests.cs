using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class TextScanTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData('\n', true)]
    [InlineData(0x7F, true)]
    [InlineData(0x80, false)]
    [InlineData(0x8A, false)]
    [InlineData(0xFF, false)]
    public void One_byte_is_seen_at_every_place(byte unit, bool isPlain)
    {
        for (var length = 1; length < 200; length++)
        {
            for (var at = 0; at < length; at++)
            {
                var text = Enumerable.Repeat((byte)'x', length).ToArray();
                text[at] = unit;

                Assert.Equal(isPlain, TextScan.IsPlainAscii(text));
                Assert.Equal(unit == '\n' ? at : -1, TextScan.FindLineFeed(text));
            }
        }
    }
}
