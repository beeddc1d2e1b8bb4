using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Stages;

public sealed class UnquotedKeyTests
{
    [Theory]
    [InlineData("req.headers.user-agent", "req.headers.\"user-agent\"", true)]
    [InlineData("", "\"x-b3-traceid\"", true)]
    [InlineData("labels.app/name || 'a-b'", "labels.\"app/name\" || 'a-b'", true)]
    [InlineData("http-2", "\"http-2\"", false)]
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
}
