using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Stages;
using Weir.Support;

namespace Weir.Routing.Tests.Pipeline.Stages;

public sealed class UnquotedKeyTests
{
    [Theory]
    [InlineData("req.headers.user-agent", "req.headers.\"user-agent\"", true)]
    [InlineData("", "\"x-b3-traceid\"", true)]
    [InlineData("labels.app/name || 'a-b'", "labels.\"app/name\" || 'a-b'", true)]
    [InlineData("http-2", "\"http-2\"", false)]
    [InlineData("@timestamp", "\"@timestamp\"", false)]
    [InlineData("meta.@version", "meta.\"@version\"", false)]
    [InlineData("length(@)", null, true)]
    [InlineData("exception.type", null, true)]
    [InlineData("req.\"user-agent\"", null, true)]
    [InlineData("end - start", null, true)]
    [InlineData("items[-1]", null, true)]
    public void A_key_that_needs_quotes_is_shown_with_them(string expression, string? quoted, bool loads)
    {
        var problems = new OptionProblems();

        new JsonOptions { Expressions = new Dictionary<string, string?> { ["x-b3-traceid"] = expression } }
            .Validate(problems);

        var hint = loads ? problems.Warnings.SingleOrDefault().Hint : problems.Items.SingleOrDefault().Hint;
        Assert.Equal(loads, problems.Items.Count == 0);
        Assert.Equal(quoted, hint?.Split('`')[1]);
    }

    [Fact]
    public void The_hint_for_a_key_with_dots_also_quotes_all_of_it()
    {
        var problems = new OptionProblems();

        JsonOptions.CheckExpression("expressions", "app.kubernetes.io/name", problems);

        Assert.Equal("\"app.kubernetes.io/name\"", Assert.Single(problems.Warnings).Hint!.Split('`')[3]);
    }

    [Theory]
    [InlineData("a.b", """{"a.b":1}""", "\"a.b\"")]
    [InlineData("a.b.c", """{"a":{"b.c":1}}""", "a.\"b.c\"")]
    [InlineData("a.b", """{"a":{"b":1},"a.b":2}""", null)]
    [InlineData("a.b", """{"c":1}""", null)]
    [InlineData("\"a.b\"", """{"a.b":1}""", null)]
    [Provokes("component.json_key_unquoted")]
    public void A_path_that_misses_a_key_with_dots_is_noted(string expression, string line, string? quoted)
    {
        var (rig, notes) = (new StageRig(), new List<Fault>());
        var compiler = new StageCompiler("t", rig.Labels, rig.Events, new Random(1), rig.Time, StageRig.Process)
        {
            ReportFault = notes.Add,
        };
        var options = new JsonOptions { Expressions = new Dictionary<string, string?> { ["x"] = expression } };
        var stage = options.Compile(compiler);
        using var lines = rig.Batch((line, ""), (line, ""));
        var batch = new StageBatch(compiler.Slots);

        batch.Begin(lines, StageRig.Now, elapsed: 0, ending: false);
        stage.Apply(batch);
        batch.End();

        Assert.Equal(
            quoted is null ? [] : [$"component.json_key_unquoted {quoted}"],
            notes.Select(note => $"{note.Code} {note["expression"]}"));
    }
}
