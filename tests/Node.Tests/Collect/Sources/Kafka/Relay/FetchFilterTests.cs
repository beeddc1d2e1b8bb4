using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka.Relay;
using Weir.Routing.Foundation.Memory;
using Weir.Support;
using static Weir.Node.Tests.Collect.Sources.Kafka.Relay.Fetches;

namespace Weir.Node.Tests.Collect.Sources.Kafka.Relay;

public sealed class FetchFilterTests
{
    private const int Mebibyte = 1024 * 1024;
    private const short Refusal = 20_000; // the code of the first refused batch

    private static readonly byte[] Small = Batch(0, 10, 2000);
    private static readonly byte[] Huge = Batch(10, 90, 20 * Mebibyte);

    /// <summary>Has a room of 16 MiB.</summary>
    private readonly SourceMemory _node = new(32 * Mebibyte);

    private readonly RefusedBatches _refused = new();

    public static TheoryData<int> Versions => [.. Enumerable.Range(0, 18)];

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_response_that_fits_is_unchanged(int version)
    {
        var response = Response(version, [(0, [.. Small, .. Small, .. Small[..40]]), (6, []), (0, Small[..5])]);

        var (copy, filter) = Filter(version, response);

        Assert.Equal(response, copy);
        Assert.Null(TakeRefused());
        var parsed = 3000 + 10 * MemoryCosts.FetchedMessage;
        Assert.Equal(2 * (2 * Small.Length + parsed) + 2 * (40 + 5), filter.ReservedBytes);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_huge_batch_ends_its_partition_and_is_refused_when_it_is_next(int version)
    {
        var (copy, _) = Filter(
            version, Response(version, [(0, [.. Small, .. Huge, .. Small]), (0, [.. Huge, .. Small]), (0, Small)]));

        Assert.Equal(Response(version, [(0, Small), (Refusal, []), (0, Small)]), copy);
        var bytes = 2 * Huge.Length + 30 * Mebibyte + 90 * MemoryCosts.FetchedMessage;
        Assert.Equal(new RefusedBatch(100, bytes), TakeRefused());
    }

    [Fact]
    public void Tiny_messages_count()
    {
        Filter(16, Response(16, [(0, Batch(0, 100_000, 700_000, isCompressed: false))]));

        Assert.Equal(100_000, TakeRefused()?.NextOffset);
    }

    [Fact]
    public void A_huge_uncompressed_batch_is_refused_by_its_header()
    {
        var response = Response(16, [(0, Batch(7, 1, 20 * Mebibyte, isCompressed: false)), (0, Small)]);

        var (copy, _) = Filter(16, response);

        Assert.Equal(Response(16, [(Refusal, []), (0, Small)]), copy);
        Assert.Equal(new RefusedBatch(8, 2 * (61 + 20 * Mebibyte)), TakeRefused());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Messages_in_the_old_formats_are_measured_too(byte format)
    {
        var usual = OldMessage(5, format, 100_000);

        var (copy, _) = Filter(3, Response(3, [(0, usual), (0, OldMessage(41, format, 20 * Mebibyte))]));

        Assert.Equal(Response(3, [(0, usual), (Refusal, [])]), copy);
        Assert.Equal(42, TakeRefused()?.NextOffset);
    }

    [Fact]
    public void Batches_that_fit_only_in_turn_are_left_for_the_next_fetch_without_an_error()
    {
        var large = Batch(0, 1, 7 * Mebibyte);

        var (copy, _) = Filter(12, Response(12, [(0, [.. large, .. large]), (0, large)], lengthWidth: 3));

        Assert.Equal(Response(12, [(0, large), (0, [])], lengthWidth: 3), copy);
        Assert.Null(TakeRefused());
    }

    [Fact]
    public void A_batch_with_a_corrupt_count_is_left_to_the_library()
    {
        var corrupt = Small.ToArray();
        corrupt[57] = 0x7F;
        var response = Response(16, [(0, corrupt)]);

        Assert.Equal(response, Filter(16, response).Copy);
    }

    [Fact]
    public void Damaged_responses_are_copied_or_rejected()
    {
        var old = OldMessage(5, 1, 1000);
        Fuzz.Run(Fuzz.Seeds(3000, 300_000), random =>
        {
            var version = random.Next(18);
            var response = Fuzz.Damage(random, Response(version, [(0, [.. Small, .. old]), (0, Small[..30])]));
            try
            {
                Assert.InRange(Filter(version, response).Copy.Length, 0, response.Length);
            }
            catch (InvalidDataException)
            {
                Assert.Equal(0, _node.Room.KeptBytes);
            }
        });
    }

    private RefusedBatch? TakeRefused() => _refused.Take((ErrorCode)Refusal);

    private (byte[] Copy, FetchFilter Filter) Filter(int version, byte[] response)
    {
        var memory = new FetchedMemory(_node.Fetched, new ManualTime());
        using var source = new MemoryStream(response);
        using var frame = new FrameCopy(source, response.Length, version >= FetchFilter.FlexibleVersion, default);
        var filter = new FetchFilter(frame, version, memory, _refused);
        try
        {
            filter.CopyAsync().AsTask().GetAwaiter().GetResult(); // a stream in memory never waits
            Assert.Equal(filter.ReservedBytes, _node.Room.KeptBytes);
        }
        finally
        {
            memory.Free(filter.ReservedBytes);
        }

        var copy = frame.Finish(correlationId: 9).ToArray();
        Assert.Equal([.. Int(copy.Length - 4), .. Int(9)], copy[..8]);
        Assert.Equal(response.Length, source.Position);
        return (copy[8..], filter);
    }
}
