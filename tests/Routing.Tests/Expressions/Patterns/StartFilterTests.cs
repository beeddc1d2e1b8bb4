using System.Text;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Tests.Expressions.Patterns;

public sealed class StartFilterTests
{
    [Theory]
    [InlineData("(?i)k", "K")]
    [InlineData("(?i)token|secret", "sEcret")]
    [InlineData("(?i)authorization: bearer", "Authorization: Bearer")]
    [InlineData("[ab].[cd]", "aüd")]
    public void A_match_is_found_at_every_offset(string pattern, string match)
    {
        var regex = GoRegex.Compile(pattern);
        var bounds = new int[2];

        for (var before = 0; before < 24; before++)
        {
            for (var after = 0; after < 5; after++)
            {
                var text = Encoding.UTF8.GetBytes(new string('-', before) + match + new string('-', after));
                Assert.True(regex.TryMatch(text, bounds));
                Assert.Equal([before, text.Length - after], bounds);
            }
        }
    }
}
