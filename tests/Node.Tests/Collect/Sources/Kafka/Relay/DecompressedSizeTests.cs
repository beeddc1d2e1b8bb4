using Weir.Node.Collect.Sources.Kafka.Relay;
using Weir.Support;
using ZstdSharp;
using static Weir.Node.Tests.Collect.Sources.Kafka.Relay.Fetches;

namespace Weir.Node.Tests.Collect.Sources.Kafka.Relay;

/// <summary>The framings of other producers. <see cref="KafkaMemoryTests"/> has those of librdkafka.</summary>
public sealed class DecompressedSizeTests
{
    /// <summary>A block with one literal, a match of 4 + 15 + 255 + 6 and five literals, then three stored bytes. It
    /// has a content size and block checksums, which are not read.</summary>
    private static readonly byte[] Lz4 = Convert.FromHexString(
        "04224D18" + "7840" + "2101000000000000" + "00" + "0C000000" + "1F780100FF06" + "507878787878" + "00000000"
        + "03000080" + "616263" + "00000000" + "00000000");

    [Fact]
    public void Gzip_counts_every_member_and_stops_above_the_limit()
    {
        byte[] members = [.. Gzip(new byte[5_000_000]), .. Gzip([1])];

        Assert.Equal(5_000_001, DecompressedSize.Of(Codec.Gzip, members, 10_000_000));
        Assert.InRange(DecompressedSize.Of(Codec.Gzip, members, 1_000_000), 1_000_001, 2_000_000);
    }

    [Fact]
    public void The_blocks_of_the_Java_client_s_Snappy_are_added_up() =>
        Assert.Equal(32_768 + 5, DecompressedSize.Of(Codec.Snappy, SnappyJava(32_768, 5), long.MaxValue));

    [Fact]
    public void LZ4_is_exact_with_optional_fields_and_stored_blocks() =>
        Assert.Equal(289, DecompressedSize.Of(Codec.Lz4, Lz4, long.MaxValue));

    [Theory]
    [InlineData(300, 300)]
    [InlineData(5_000_000, 5_000_000 + 2 * 128 * 1024)]
    public void A_zstd_frame_without_its_size_is_exact_if_small_and_close_if_large(int size, int most) =>
        Assert.InRange(DecompressedSize.Of(Codec.Zstd, ZstdStream(size), long.MaxValue), size, most);

    [Fact]
    public void Damaged_data_has_a_size()
    {
        (Codec Codec, byte[] Data)[] valid =
        [
            (Codec.Gzip, Gzip(new byte[9000])), (Codec.Snappy, SnappyJava(300, 5)), (Codec.Lz4, Lz4),
            (Codec.Zstd, ZstdStream(300_000)),
        ];
        Fuzz.Run(Fuzz.Seeds(4000, 400_000), random =>
        {
            var (codec, data) = valid[random.Next(valid.Length)];
            Assert.InRange(DecompressedSize.Of(codec, Fuzz.Damage(random, data), 1 << 20), 0, 1L << 48);
        });
    }

    private static byte[] SnappyJava(params int[] sizes) =>
    [
        0x82, .. "SNAPPY\0"u8, .. Int(1), .. Int(1),
        .. sizes.Select(size => Snappier.Snappy.CompressToArray(new byte[size]))
            .SelectMany(block => Int(block.Length).Concat(block)),
    ];

    private static byte[] ZstdStream(int size)
    {
        using var packed = new MemoryStream();
        using (var zstd = new CompressionStream(packed)) zstd.Write(new byte[size]);
        return packed.ToArray();
    }
}
