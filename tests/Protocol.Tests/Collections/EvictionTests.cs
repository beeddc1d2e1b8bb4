using Weir.Protocol.Collections;
using Weir.Support;

namespace Weir.Protocol.Tests.Collections;

public sealed class EvictionTests
{
    private const int CountMax = 10_000;

    [Fact]
    public void A_cycle_of_slightly_too_many_keys_mostly_hits()
    {
        const int Keys = CountMax * 11 / 10;
        var sequence = new SequenceCache<int, int>();
        var dictionary = new Dictionary<int, int>();
        var sequenceMisses = 0;
        var dictionaryMisses = 0;
        for (var step = 0; step < 10 * Keys; step++)
        {
            var key = step % Keys;
            if (sequence.TryGet(key, out var value))
            {
                Assert.Equal(-key, value);
            }
            else
            {
                sequenceMisses++;
                sequence.MakeRoom(CountMax);
                sequence.Add(key, -key);
            }

            if (dictionary.ContainsKey(key)) continue;
            dictionaryMisses++;
            dictionary.MakeRoom(CountMax);
            dictionary.Add(key, -key);
        }

        Assert.InRange(sequenceMisses, Keys, 5 * Keys);
        Assert.InRange(dictionaryMisses, Keys, 5 * Keys);
        Assert.InRange(Math.Max(sequence.Count, dictionary.Count), 1, CountMax);
    }

    [Fact]
    public void Keys_that_are_no_longer_used_are_evicted_before_the_cache_is_full()
    {
        var time = new ManualTime();
        var cache = new SequenceCache<int, int>();
        for (var key = 0; key < 2 * CountMax; key++) cache.Add(key, key);

        for (var minute = 0; minute < 25; minute++)
        {
            cache.EvictUnused(time);
            for (var key = 0; key < 2 * CountMax; key += 100) Assert.True(cache.TryGet(key, out _));
            time.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Equal(2 * CountMax / 100, cache.Count);
    }
}
