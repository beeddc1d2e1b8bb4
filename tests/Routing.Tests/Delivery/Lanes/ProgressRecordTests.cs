using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class ProgressRecordTests
{
    private const string Version1 = "0101070900000003010202000104000B756E636F6E6669726D65649003026E6F010501";

    private static readonly FragmentName Name = new(7, 9);

    private static readonly EntryRange[] Ranges =
    [
        new(1, 2, EntryState.InDoubt), new(3, 1, EntryState.Rejected, new(DropReason.Unconfirmed, 400, "no")),
        new(5, 5, EntryState.Unsent),
    ];

    [Fact]
    public void Version_1_keeps_its_bytes()
    {
        Assert.Equal(Version1, Convert.ToHexString(Write(Ranges)));
        Assert.Equal(Ranges, ProgressRecord.Read(Convert.FromHexString(Version1))[Name].Ranges);
    }

    [Fact]
    public void A_cut_record_or_a_later_version_says_nothing()
    {
        var record = Write(Ranges);

        Assert.All(Enumerable.Range(0, record.Length), length => Assert.Empty(ProgressRecord.Read(record[..length])));
        Assert.Empty(ProgressRecord.Read([2, .. record[1..]]));
    }

    [Fact]
    public void Many_rejections_share_responses_and_keep_their_causes()
    {
        var texts = Enumerable.Range(0, 500).Select(i => $"{(i < 400 ? "too far behind" : "timestamp too old")} {i}");

        var record = Write(texts.Select((text, i) =>
            new EntryRange(i, 1, EntryState.Rejected, new(DropReason.IngesterError, 400, text.PadRight(4000)))));

        Assert.InRange(record.Length, 0, 24 * 1024);
        var read = ProgressRecord.Read(record)[Name];
        Assert.Equal(
            texts.Select(Rejections.Classify), texts.Select((_, i) => Rejections.Classify(read.Find(i).Why!.Detail)));
    }

    [Fact]
    public void Damaged_records_give_ordered_ranges_or_none() => Fuzz.Run(3000, random =>
    {
        foreach (var ranges in ProgressRecord.Read(Fuzz.Damage(random, Write(Ranges))).Values.Select(one => one.Ranges))
            Assert.All(ranges.Zip(ranges.Skip(1)), pair => Assert.InRange(pair.First.End, 0, pair.Second.First));
    });

    private static byte[] Write(IEnumerable<EntryRange> ranges) =>
        ProgressRecord.Write(new Dictionary<FragmentName, FragmentProgress> { [Name] = new(ranges) });
}
