using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Stages;

public sealed class LabelSetAnswersTests
{
    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, 30)]
    public void Two_streams_with_the_same_slot_are_cached_and_more_are_still_answered(int streams, int expectedMisses)
    {
        var sets = new LabelSets();
        var colliding = Enumerable.Range(0, 100_000).Select(number => sets.With(sets.Empty, "path", $"/{number}"))
            .Where(labels => labels.Hash % LabelSetAnswers<string>.PlacesMax == 0).Take(streams).ToList();
        var misses = 0;
        var answers = new LabelSetAnswers<string>(labels =>
        {
            misses++;
            return labels.ToString();
        });

        for (var round = 0; round < 10; round++)
        {
            foreach (var labels in colliding) Assert.Equal(labels.ToString(), answers.Of(labels));
        }

        Assert.Equal(expectedMisses, misses);
    }
}
