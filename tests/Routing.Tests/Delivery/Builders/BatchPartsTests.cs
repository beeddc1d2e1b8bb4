using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Builders;

namespace Weir.Routing.Tests.Delivery.Builders;

public sealed class BatchPartsTests
{
    private static readonly SourceKey Source = new("loki.source.file.a", "/a.log");

    private readonly MemoryPositions _positions = new();
    private readonly LabelSets _sets = new();

    [Fact]
    public void Each_target_gets_its_entries_in_order() => Fuzz.Run(500, random =>
    {
        var targets = random.Next(2, 6);
        var favourite = random.Next(targets);
        var share = random.NextDouble();
        int[] targetOf =
        [
            .. Enumerable.Range(0, targets),
            .. Enumerable.Range(0, random.Next(40))
                .Select(_ => random.NextDouble() < share ? favourite : random.Next(targets)),
        ];
        random.Shuffle(targetOf);

        var parts = TakeAll(CreateBatch(targetOf.Length), targetOf);

        Assert.Equal(Enumerable.Range(0, targets), parts.Keys.Order());
        foreach (var (target, part) in parts)
        {
            var numbers = Enumerable.Range(0, targetOf.Length).Where(number => targetOf[number] == target);
            Assert.Equal(numbers.Select(number => $"{number} line {number:D3} meta {number:D3}"), Describe(part));
            part.Dispose();
        }
    });

    [Fact]
    public void A_part_that_fills_most_of_the_batch_is_not_copied()
    {
        var batch = CreateBatch(5);

        var parts = TakeAll(batch, [0, 0, 1, 0, 2]);

        Assert.Same(batch, parts[0]);
        Assert.NotSame(batch, parts[1]);
        Assert.NotSame(batch, parts[2]);
    }

    [Fact]
    public void A_small_part_does_not_hold_the_memory_of_the_whole_batch()
    {
        var batch = CreateBatch(5);

        var parts = TakeAll(batch, [0, 3, 1, 0, 2]);

        Assert.All(parts.Values, part => Assert.InRange(part.BytesHeld, 1, LogBatch.ArenaDefault / 8));
        Assert.Equal(0, batch.BytesHeld);
    }

    [Theory]
    [InlineData(new[] { 0, 0, 1, 0, 2 }, 0)]
    [InlineData(new[] { 0, 0, 1, 0, 2 }, 1)]
    [InlineData(new[] { 0, 3, 1, 0, 2 }, 0)]
    public void The_position_is_committed_with_the_last_part(int[] targetOf, int last)
    {
        var parts = TakeAll(CreateBatch(targetOf.Length), targetOf);

        foreach (var (target, part) in parts)
            if (target != last) part.Dispose();
        Assert.Null(_positions.Find(Source));
        parts[last].Dispose();

        Assert.Equal(targetOf.Length, _positions.Find(Source)?.Offset);
    }

    private LogBatch CreateBatch(int lines)
    {
        var batch = new LogBatch { Checkpoint = _positions.Begin(new SourcePosition(Source, lines, "")) };
        for (var number = 0; number < lines; number++)
        {
            var metadata = Encoding.UTF8.GetBytes($"meta {number:D3}");
            var start = batch.Append(metadata);
            ref var entry = ref batch.Add(number, _sets.Empty, Encoding.UTF8.GetBytes($"line {number:D3}"), 0);
            entry.MetadataStart = start;
            entry.MetadataLength = metadata.Length;
        }

        return batch;
    }

    private static Dictionary<int, LogBatch> TakeAll(LogBatch batch, int[] targetOf)
    {
        var parts = new BatchParts(batch, targetOf, targetOf.Max() + 1);
        var taken = new Dictionary<int, LogBatch>();
        while (parts.TryTake(out var target, out var part)) taken.Add(target, part);
        Assert.False(parts.TryTake(out _, out _));
        return taken;
    }

    private static IEnumerable<string> Describe(LogBatch part) => part.Entries.ToArray().Select(entry =>
        $"{entry.Timestamp} {Encoding.UTF8.GetString(part.Line(entry))} "
        + Encoding.UTF8.GetString(part.Metadata(entry)));
}
