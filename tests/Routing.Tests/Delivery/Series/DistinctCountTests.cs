using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Series;

namespace Weir.Routing.Tests.Delivery.Series;

public sealed class DistinctCountTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 700)]
    [InlineData(3, DistinctCount.ExactMax)]
    [InlineData(4, DistinctCount.ExactMax + 1)]
    [InlineData(5, 9_000)]
    [InlineData(6, 85_000)]
    [InlineData(7, 400_000)]
    public void Overlapping_parts_merge_into_the_count_of_their_union(int seed, int count)
    {
        var (random, budget) = (new Random(seed), ByteBudget.CreateUnlimited());
        DistinctCount[] parts = [new(), new(), new()];
        var hashes = new HashSet<uint>();
        while (hashes.Count < count) hashes.Add((uint)random.NextInt64(1, uint.MaxValue));
        foreach (var hash in hashes)
        {
            parts[random.Next(2)].Add(hash, budget);
            parts[random.Next(40) == 0 ? 2 : random.Next(2)].Add(hash, budget);
        }

        var union = new DistinctCount();
        foreach (var part in parts) union.Merge(DistinctSketch.Parser.ParseFrom(part.ToSketch().ToByteArray()), budget);

        Assert.Equal(count > DistinctCount.ExactMax, union.IsEstimate);
        var tolerance = union.IsEstimate ? count / 50 : 0;
        Assert.InRange(union.Count, count - tolerance, count + tolerance);
    }

    [Fact]
    public void A_sketch_of_another_size_is_rejected()
    {
        var sketch = new DistinctSketch { Registers = ByteString.CopyFrom(1, 2, 3) };

        Assert.Throws<InvalidDataException>(() => new DistinctCount().Merge(sketch, ByteBudget.CreateUnlimited()));
    }
}
