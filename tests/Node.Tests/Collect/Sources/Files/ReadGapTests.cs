using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class ReadGapTests
{
    private readonly ManualTime _time = new();
    private readonly ReadGap _gap;

    public ReadGapTests() => _gap = new ReadGap(_time);

    [Fact]
    public void A_file_that_gave_little_rests_and_a_quiet_one_is_read_at_once()
    {
        Assert.False(_gap.IsEarly);

        Read(100);

        Assert.True(_gap.IsEarly);
        _time.Advance(ReadGap.AfterShortRead);
        Assert.False(_gap.IsEarly);
    }

    [Fact]
    public void A_long_read_that_ends_with_a_short_part_is_long()
    {
        Read(ReadGap.ShortReadBytes, 100);
        Assert.False(_gap.IsEarly);

        Read(100);
        Assert.True(_gap.IsEarly);
    }

    private void Read(params int[] parts)
    {
        foreach (var bytes in parts) _gap.Add(bytes);
        _gap.End();
    }
}
