using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Stages;

public sealed class LabelTransitionsTests
{
    [Fact]
    public void Of_a_thousand_values_that_come_again_and_again_most_are_remembered()
    {
        var sets = new LabelSets();
        var (transitions, from) = (new LabelTransitions(sets, "tenant"), sets.Of([new Label("job", "a")]));
        var values = Enumerable.Range(0, 1000).Select(number => Encoding.UTF8.GetBytes($"team-{number}")).ToList();
        for (var round = 0; round < 4; round++) values.ForEach(value => transitions.Apply(from, value));

        var made = values.Count(value =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var to = transitions.Apply(from, value);
            var isMade = GC.GetAllocatedBytesForCurrentThread() > before;
            Assert.Equal($"{{job=\"a\", tenant=\"{Encoding.UTF8.GetString(value)}\"}}", to.ToString());
            return isMade;
        });

        Assert.InRange(made, 0, 200);
    }
}
