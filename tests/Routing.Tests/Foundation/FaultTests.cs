using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;
using static Weir.Routing.Tests.Cluster.Overview.ClusterOverviewTests;

namespace Weir.Routing.Tests.Foundation;

public sealed class FaultTests
{
    [Theory]
    [InlineData("{subject}: {n:file}, {n:bytes}, {n:time}, {n:entry|entries}", "/a: 2 files, 2 bytes, 2 s, 2 entries")]
    [InlineData("a[[ {missing} {n}]][[{n:if} b]] block { x = 1 }", "a b block { x = 1 }")]
    [InlineData("[[{text}]]", "{n} [[{missing}]]")]
    public void A_template_formats_facts_and_never_expands_their_text(string template, string expected)
    {
        var fault = ComponentFaults.Crashed.Create("/a").With("n", 2).With("text", "{n} [[{missing}]]");

        Assert.Equal(expected, FaultText.Render(template, fault));
    }

    [Fact]
    public void A_known_code_is_read_from_its_facts_whatever_text_the_sender_has()
    {
        var fault = ComponentFaults.Lagging.Create("/a").With("lag", 70) with { More = 2 };
        var sent = FaultMessages.Write(fault);
        sent.Cause = sent.Remedy = "held back by the engine: address in use";

        var read = FaultMessages.Read(sent);

        Assert.Equal((fault, fault.Message), (read, read.Message));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void An_unknown_code_keeps_the_senders_text_and_a_note_leaves_the_level_unchanged()
    {
        var node = NodeNamed("a");
        node.Faults.Add(new FaultState { Code = "later.note", Component = "c" });
        var noted = Of(node);
        node.Faults.Add(new FaultState { Code = "later.code", Level = 9, Cause = "a; {b}", Remedy = "c" });

        var problem = Assert.Single(Of(node).Problems);

        Assert.Equal((ProblemLevel.Ok, "later.note"), (noted.Level, Assert.Single(noted.Notes).Code));
        Assert.Equal(
            (ProblemLevel.Error, "later.code", "a; {b}", "c"),
            (problem.Level, problem.Code, problem.Cause, problem.Remedy));
    }

    [Theory]
    [InlineData("-9223372036854775808")]
    [InlineData("9223372036854775807")]
    [InlineData("{subject} ]]")]
    public void Every_template_accepts_any_value_from_another_node(string value)
    {
        foreach (var kind in FaultCatalogue.All)
        {
            var names = $"{kind.Cause}{kind.Remedy}".Split('{').Select(part => part.Split(':', '}')[0]);
            Assert.NotEmpty(names.Aggregate(kind.Create(value), (fault, name) => fault.With(name, value)).Cause);
        }
    }
}
