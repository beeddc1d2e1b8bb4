using System.Runtime.CompilerServices;
using Google.Protobuf;
using Weir.Protocol.Batches;

namespace Weir.Protocol.Tests.Batches;

public sealed class LabelSetsTests
{
    private readonly LabelSets _sets = new();

    [Fact]
    public void Only_sets_in_use_outlive_a_collection()
    {
        var used = _sets.With(_sets.Empty, "pod", "running");
        var finished = CreateUnused(5000);

        GC.Collect();
        CreateUnused(10_000);

        Assert.DoesNotContain(finished, set => set.IsAlive);
        Assert.Same(used, _sets.With(_sets.Empty, "pod", "running"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_changed_set_is_interned_only_if_its_original_was(bool isListed)
    {
        Label[] labels = [new("a", "1"), new("b", "2")];
        var original = isListed ? _sets.Of(labels) : _sets.CreateUnlisted(labels);

        LabelSet[] changed =
        [
            _sets.With(original, "c", "3"),
            _sets.Without(original, "a"),
            _sets.Replace(original, new() { ["z"] = "1", ["b"] = "2" }),
        ];

        foreach (var set in changed)
        {
            var interned = _sets.Of(set.Labels);
            Assert.Equal(interned, set);
            Assert.Equal(isListed, ReferenceEquals(interned, set));
        }
    }

    [Fact]
    public void Random_labels_are_sorted_and_encoded_as_by_the_libraries()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var labels = Enumerable.Range(0, random.Next(50)).Select(_ => new Label(
                $"n{random.Next(30)}", new string('v', random.Next(130)) + (random.Next(4) == 0 ? "é" : ""))).ToArray();
            var expected = labels.GroupBy(label => label.Name, (_, same) => same.Last())
                .Where(label => label.Value.Length > 0).OrderBy(label => label.Name, StringComparer.Ordinal).ToList();

            var set = _sets.Of(labels);

            Assert.Equal(expected, set.Labels.ToArray());
            Assert.Equal(expected, Decode(set.Series.ToArray()));
        }
    }

    [Fact]
    public void Labels_that_are_copied_from_the_previous_series_are_the_same()
    {
        var random = new Random(1);
        string[] values = ["", "a", "b", "é", new('v', 121), new('v', 122)];
        var last = _sets.Empty;
        for (var round = 0; round < 2000; round++)
        {
            var next = last;
            for (var changes = random.Next(3); changes > 0; changes--)
                next = _sets.With(next, $"n{random.Next(6)}", values[random.Next(values.Length)]);
            var fields = new byte[next.SeriesBytes];

            var written = LabelFields.Write(next.Labels, fields, new WrittenLabels(last.Labels, last.Series));

            Assert.Equal(next.Labels.ToArray(), Decode(fields[..written]));
            last = next;
        }
    }

    private static IEnumerable<Label> Decode(byte[] series)
    {
        using var fields = new CodedInputStream(series);
        while (!fields.IsAtEnd)
        {
            using var pair = ReadField(fields, 1).CreateCodedInput();
            yield return new Label(ReadField(pair, 1).ToStringUtf8(), ReadField(pair, 2).ToStringUtf8());
        }
    }

    private static ByteString ReadField(CodedInputStream fields, int number)
    {
        Assert.Equal(WireFormat.MakeTag(number, WireFormat.WireType.LengthDelimited), fields.ReadTag());
        return fields.ReadBytes();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private List<WeakReference> CreateUnused(int count) =>
        [.. Enumerable.Range(0, count).Select(pod => new WeakReference(_sets.With(_sets.Empty, "pod", $"{pod}")))];
}
