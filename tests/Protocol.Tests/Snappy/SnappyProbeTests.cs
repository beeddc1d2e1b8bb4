using Weir.Protocol.Snappy;

namespace Weir.Protocol.Tests.Snappy;

/// <summary>It must judge each block as the format says, also one that was made to pass.</summary>
public sealed class SnappyProbeTests
{
    [Fact]
    public void Damaged_blocks_are_judged_as_the_format_says()
    {
        var encoder = new SnappyEncoder();
        Fuzz.Run(20_000, random =>
        {
            var input = random.GetItems("a<"u8, random.Next(300));
            var destination = new byte[SnappyEncoder.MaxCompressedLength(input.Length)];
            var block = destination[..encoder.Compress(input, destination)];
            if (random.Next(4) > 0) block = Fuzz.Damage(random, block);
            if (random.Next(4) == 0) block = [.. block, .. Fuzz.Bytes(random, 3)];

            if (SnappyDecoder.TryGetUncompressedLength(block, out var stated) && stated <= 1024) Judge(block, stated);
        });
    }

    // The stated length can make up for what a last element takes of the probe, or leave no room for the probe.
    [Fact]
    public void No_last_element_and_no_stated_length_get_a_block_through_that_is_cut_short()
    {
        const int Whole = 40;
        byte[][] rests = [[], [0], [1], [16], [17], [(byte)'<'], [16, 0], [17, 0], [1, 0, 0]];
        foreach (var rest in rests)
        {
            for (var tag = 0; tag <= byte.MaxValue; tag++)
            {
                byte[] body = [(Whole - 1) << 2, .. new byte[Whole], (byte)tag, .. rest];
                foreach (var more in (int[])[-SnappyProbe.Bytes, -16, -1, 0, 1, 2, 4, 16])
                    Judge([(byte)(Whole + more), .. body], Whole + more);
            }
        }
    }

    [Fact]
    public void A_block_of_another_length_is_refused() =>
        Assert.False(SnappyProbe.TryDecompress(new byte[] { 1, 0, 7 }, new byte[2 + SnappyProbe.Bytes]));

    private static void Judge(byte[] block, int stated)
    {
        var output = new byte[stated + SnappyProbe.Bytes];
        Assert.Equal(PlainSnappy.Decode(block), SnappyProbe.TryDecompress(block, output) ? output[..stated] : null);
    }
}
