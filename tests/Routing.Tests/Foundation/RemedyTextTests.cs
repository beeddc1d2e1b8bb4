using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Tests.Foundation;

[Trait("Kind", "Wording")]
public sealed class RemedyTextTests
{
    private const string Template = "fix {subject}[[ of {owner}]], then `weir reload`; see `weir nodes NODE`";

    private static readonly Fault Plain = FileFaults.NoMatch.Create("/a");

    [Fact]
    public void Without_a_node_every_remedy_reads_as_in_the_catalogue() => Assert.All(FaultCatalogue.All, kind =>
    {
        var names = kind.Remedy.Split('{').Select(part => part.Split(':', '}')[0]);
        var full = names.Aggregate(kind.Create("s"), (fault, name) => fault.With(name, "{subject} `weir doctor`"));

        Assert.Equal(kind.Create().Remedy, RemedyText.Create(kind.Remedy, kind.Create()).Render());
        Assert.Equal(full.Remedy, RemedyText.Create(kind.Remedy, full).Render());
    });

    [Fact]
    public void Steps_come_from_the_template_and_from_a_quoted_remedy_but_not_from_facts()
    {
        var fault = FileFaults.NoMatch.Create("/a; \"b").With("remedy", "wait (c; d); run `e; f`");

        var steps = RemedyText.Create("fix {subject}; [[{owner}; ]]set \"g\"; {remedy}", fault).RenderSteps();

        Assert.Equal(["fix /a; \"b", "set \"g\"", "wait (c; d)", "run `e; f`"], steps);
    }

    [Fact]
    public void Commands_name_the_node_and_where_they_run()
    {
        var remedy = RemedyText.Create(Template, Plain);

        Assert.Equal("fix /a, then `weir reload`; see `weir nodes b`", (remedy with { Node = "b" }).Render());
        Assert.Equal("fix /a, then `weir reload` (on b); see `weir nodes b`", OnB(remedy));
        Assert.Equal(
            "fix /a, then `weir reload` (on each writer); see `weir nodes b`",
            OnB(remedy with { ReloadsWriters = true }));
    }

    [Fact]
    public void A_fact_that_looks_like_a_command_stays_text() => Assert.Equal(
        "fix /a of `weir doctor`, then `weir reload` (on b); see `weir nodes b`",
        OnB(RemedyText.Create(Template, Plain.With("owner", "`weir doctor`"))));

    [Fact]
    public void The_remedy_that_another_node_has_sent_has_commands() => Assert.Equal(
        "run `weir doctor` (on b) {subject}",
        OnB(RemedyText.Create("{remedy}", Plain.With("remedy", "run `weir doctor` {subject}"))));

    [Fact]
    public void A_fact_in_a_command_is_one_word_for_a_shell() => Assert.Equal(
        @"it's $(x): `mv 'it'\''s $(x)' /a`",
        FaultText.Render("{path}: `mv {path} {subject}`", Plain.With("path", "it's $(x)")));

    [Fact]
    public void Only_commands_that_ask_the_answering_node_are_listed()
    {
        var remedy = RemedyText.Create(
            Template + ", @`weir status` there, `weir convert FILE`", Plain.With("owner", "`weir drain`"));

        Assert.Equal(["weir reload", "weir nodes 'a b'"], (remedy with { Node = "a b" }).Commands);
        Assert.Equal(["weir nodes b"], (remedy with { Node = "b", Place = "b" }).Commands);
        Assert.DoesNotContain('@', remedy.Render());
    }

    private static string OnB(RemedyText remedy) => (remedy with { Node = "b", Place = "b" }).Render();
}
