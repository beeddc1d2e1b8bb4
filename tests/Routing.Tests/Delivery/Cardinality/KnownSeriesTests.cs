using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Delivery.Cardinality;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Cardinality;

/// <summary>The known series of <c>series_guard</c>, in memory and in their file.</summary>
public sealed class KnownSeriesTests
{
    private static readonly StoredSeries[] Stored =
        [new(["e"], new Dictionary<string, ulong[]> { ["t"] = [0x1122334455667700] })];

    [Fact]
    public void The_set_agrees_with_a_dictionary_of_ages() => Fuzz.Run(20, random =>
    {
        var hashes = Enumerable.Range(0, 300).Select(_ => (ulong)random.NextInt64(long.MinValue, long.MaxValue))
            .ToArray();
        var set = new SeriesSet();
        var ages = new Dictionary<ulong, int>();
        for (var minute = 0; minute < 60; minute++)
        {
            foreach (var hash in random.GetItems(hashes, random.Next(30)))
            {
                Assert.Equal(ages.ContainsKey(hash), set.TryRefresh(hash));
                set.Add(hash);
                ages[hash] = 0;
            }

            set.Age();
            ages = ages.Where(one => one.Value < 20).ToDictionary(one => one.Key, one => one.Value + 1);
            Assert.Equal(ages.Count, set.Count);
            Assert.Equal(hashes.Where(ages.ContainsKey), hashes.Where(set.Contains));
        }
    });

    [Fact]
    public void A_series_takes_at_most_16_bytes()
    {
        var random = new Random(1);
        var set = new SeriesSet();

        while (set.Count < 100_000)
        {
            set.Add((ulong)random.NextInt64(long.MinValue, long.MaxValue));
            Assert.True(set.Bytes <= 16 * Math.Max(set.Count, 8));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Minutes_in_which_sources_are_blocked_free_no_place(bool isBlocked)
    {
        var stored = new Dictionary<string, ulong[]> { [""] = [0x100] };
        var limiter = new SeriesLimiter(stored, new SeriesGuardOptions { SeriesMax = 1 }, () => { }, new ManualTime());
        using var batch = new SampleBatch();
        var series = new LabelSets().Of([new Label(SeriesLabels.Name, "new")]);
        batch.Add(series, 1, 1);
        var samples = new SelectedSample[1];

        for (var minute = 0; minute < 60; minute++) limiter.Age(isBlocked);
        limiter.Decide(new SeriesAdmission(""), new SeriesSelection(batch, new[] { series }, samples));

        Assert.Equal(isBlocked ? SeriesVerdict.Refused : SeriesVerdict.Passed, samples[0].Verdict);
    }

    [Fact]
    public void The_file_has_the_documented_layout()
    {
        var file = StoredSeries.Encode(Stored).ToArray();

        Assert.Equal(
            "5745495253455231" + "01000000" + "01000000" + "0100000065" + "01000000" + "0100000074" + "01000000"
            + "0077665544332211", Convert.ToHexString(file[..^4]));
        Assert.Equal(Stored[0].Tenants["t"], Assert.Single(StoredSeries.Decode(file)).Tenants["t"]);
    }

    [Fact]
    public void A_damaged_file_is_rejected_even_with_a_valid_checksum() => Fuzz.Run(300, random =>
    {
        var content = Fuzz.Damage(random, StoredSeries.Encode(Stored)[..^4].ToArray());
        byte[] file = [.. content, .. BitConverter.GetBytes(Crc32C.Of(content))];

        Assert.True(Record.Exception(() => StoredSeries.Decode(file)) is null or InvalidDataException);
        file[^1] ^= 1;
        Assert.Throws<InvalidDataException>(() => StoredSeries.Decode(file));
    });
}
