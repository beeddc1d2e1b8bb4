using System.Text;
using Weir.Routing.Pipeline.Secrets;

namespace Weir.Routing.Tests.Pipeline.Secrets;

public sealed class SecretRuleFileTests
{
    private static string Find(string file, string line)
    {
        var finder = SecretRuleFile.Parse(file);
        var bytes = Encoding.UTF8.GetBytes(line);
        var found = new List<FoundSecret>();
        finder.Find(bytes, new int[Math.Max(1, finder.BoundsMax)], found, default);
        return string.Join(' ', found.Select(secret =>
            $"{finder.Rules[secret.Rule].Id}={Encoding.UTF8.GetString(bytes, secret.Start, secret.Length)}"));
    }

    private static string Error(string file) =>
        Assert.Throws<SecretRuleException>(() => SecretRuleFile.Parse(file)).Message;

    private const string Rules = """"
        title = "mine" # a comment
        [extend]
        useDefault = false

        [[rules]]
        id = "whole"
        description = """two
        lines"""
        regex = '''tok_[0-9a-z]{4}'''
        keywords = ["TOK_"]

        [[rules]]
        id = "second-group"
        regex = '(a+)-(b+)'
        secretGroup = 2

        [[rules]]
        id = "entropic"
        regex = "rnd=(\\w+)"
        entropy = 2.5
        tags = ["x", 1, true, {y = "z"}]

        [[rules]]
        id = "of-files"
        path = '''\.pem$'''
        """";

    [Theory]
    [InlineData("x tok_12ab y tok_ffff", "whole=tok_12ab whole=tok_ffff")]
    [InlineData("aa-bbb", "second-group=bbb")]
    [InlineData("rnd=aaaaaaaa rnd=a1b2c3d4", "entropic=a1b2c3d4")]
    [InlineData("nothing", "")]
    public void Rules_of_a_file_are_used(string line, string found) => Assert.Equal(found, Find(Rules, line));

    [Theory]
    [InlineData("[[rules.allowlists]]\nregexes = ['12']", "tok_12ab tok_ffff", "whole=tok_ffff")]
    [InlineData("[rules.allowlist]\nstopwords = ['FFFF']", "tok_12ab tok_ffff", "whole=tok_12ab")]
    [InlineData("[[rules.allowlists]]\nregexTarget = 'line'\nregexes = ['^ok']", "ok tok_12ab", "")]
    [InlineData("[[rules.allowlists]]\nregexTarget = 'match'\nregexes = ['^tok']", "tok_12ab", "")]
    [InlineData("[[rules.allowlists]]\ncondition = 'AND'\nregexes = ['tok']\nstopwords = ['zzz']", "tok_12ab",
        "whole=tok_12ab")]
    [InlineData("[[rules.allowlists]]\ncondition = 'AND'\nregexes = ['tok']\npaths = ['x']", "tok_12ab",
        "whole=tok_12ab")]
    [InlineData("[allowlist]\nregexes = ['tok_1']", "tok_12ab tok_ffff", "whole=tok_ffff")]
    [InlineData("[[allowlists]]\ntargetRules = ['other']\nregexes = ['tok_1']", "tok_12ab", "whole=tok_12ab")]
    [InlineData("[[allowlists]]\ntargetRules = ['whole']\nregexes = ['tok_1']", "tok_12ab", "")]
    public void What_is_allowed_is_no_secret(string allowed, string line, string found) =>
        Assert.Equal(found, Find($"[[rules]]\nid = 'whole'\nregex = 'tok_[0-9a-z]{{4}}'\n{allowed}", line));

    [Fact]
    public void The_built_in_rules_are_extended_changed_and_switched_off()
    {
        const string file = """
            [extend]
            useDefault = true
            disabledRules = ["slack-token"]
            [[rules]]
            id = "own"
            regex = 'own_\d{4}'
            [[rules]]
            id = "gitlab-token"
            [[rules.allowlists]]
            regexes = ['AAAA']
            """;

        Assert.Equal("gitlab-token=glpat-0123456789abcdefghij own=own_1234",
            Find(file, "glpat-0123456789abcdefghij glpat-AAAA456789abcdefghij xoxb-0123456789abc own_1234"));
    }

    [Theory]
    [InlineData("", "it has no rules; [extend] with useDefault = true adds the built-in ones")]
    [InlineData("[[rules]]\nregex = 'a'", "a rule has no id")]
    [InlineData("[[rules]]\nid = 'x'", "rule \"x\" has no regex")]
    [InlineData("[[rules]]\nid = 'x'\nregex = '('", "x: error parsing regexp: missing closing ): `(`")]
    [InlineData("[[rules]]\nid = 'x'\nregex = 'a'\nentropy = 'high'",
        "\"entropy\" must be a number from 0 to below 1000")]
    [InlineData("[[rules]]\nid = 'x'\nregex = 'a'\n[[rules.allowlists]]\nregexTarget = 'file'\nregexes = ['a']",
        "rule \"x\": regexTarget \"file\" must be secret, match or line")]
    [InlineData("[extend]\npath = 'other.toml'", "extend.path is not supported: write the rules into one file")]
    [InlineData("[[rules]\n", "line 1: Expected `]]`")]
    [InlineData("\na = 1\na = 2", "line 3: ")]
    [InlineData("a = 'x", "line 1: Invalid End-Of-File")]
    [InlineData("a = [1 2]", "line 1: Expected `,` or `]`")]
    [InlineData("a = what", "line 1: Unexpected token `what`")]
    [InlineData("rules = 1", "\"rules\" is not a list of tables")]
    public void A_file_that_cannot_be_used_is_refused_with_its_reason(string file, string message) =>
        Assert.StartsWith(message, Error(file), StringComparison.Ordinal);

    [Fact]
    public void A_pattern_in_the_wrong_quotes_is_told_the_right_ones() =>
        Assert.EndsWith("enclose patterns in ''' … '''", Error("a = \"\\d\""), StringComparison.Ordinal);

    [Fact]
    public void Deep_nesting_is_refused() => Assert.Contains(
        "maximum depth", Error("a = " + new string('[', 10_000)), StringComparison.Ordinal);

    [Fact]
    public void No_text_crashes_or_hangs_the_reader()
    {
        string[] pieces =
        [
            "[[rules]]\n", "[extend]\n", "id = 'x'\n", "regex = '''a+'''\n", "a.b = ", "\"", "'", "'''", "\"\"\"",
            "[", "]", "{", "}", ",", "=", "1_0.5e3", "true", "\\u00e9", "\\", "\n", "# c", "é", "\u0000",
            "allowlists = ",
        ];
        Fuzz.Run(10_000, random =>
        {
            var text = Fuzz.Text(random, pieces, 20);
            var fault = Record.Exception(() => SecretRuleFile.Parse(text));
            Assert.True(fault is null or SecretRuleException, fault?.ToString());
        });
    }
}
