using Weir.Node.Operations.LiveTail;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Operations.LiveTail;

public sealed class OlderNodeNamesTests
{
    [Theory]
    [InlineData("service=shop/web", "0.9.0+a3e88b7", true)]
    [InlineData("service=pg timeout", "0.9.0", true)]
    [InlineData("service=shop/web", "0.10.0+c99356e", false)]
    [InlineData("service=shop/web", "1.0.0", false)]
    [InlineData("pod=pg-0 timeout", "0.9.0", false)]
    [InlineData("{}", "0.9.0", false)]
    public void Only_a_tail_by_service_with_an_older_node_gets_a_note(string filter, string version, bool hasNote)
    {
        var note = OlderNodeNames.FindNote(LogFilter.ParseTail(filter), ["0.10.0", version]);

        Assert.Equal(hasNote, note is not null);
    }
}
