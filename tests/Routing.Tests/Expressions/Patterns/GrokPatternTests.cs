using Weir.Protocol.Otlp;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Tests.Expressions.Patterns;

public sealed class GrokPatternTests
{
    private static readonly Dictionary<string, string> None = [];

    private static readonly string[] Pieces =
    [
        "%{", "}", ":", "%{IP:a}", "%{DATA}", "%{LOOP}", "(?P<", "(?<", ">", "(", ")", "\\", "[", "a.b", "int", "*",
        "+",
    ];

    public static TheoryData<string> Names => [.. GrokDefinitions.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_pattern_that_is_known_can_be_used(string name)
    {
        var isKnown = GrokPattern.TryCompile($"%{{{name}}}", None, namedOnly: false, out _, out var error);

        Assert.True(isKnown, error);
    }

    [Theory]
    [InlineData("%{IP:client.ip} %{INT:code:int} %{NUMBER:took:float}", "10.0.0.1 200 1.5",
        """{"client.ip":"10.0.0.1","code":200,"took":1.5}""")]
    [InlineData("%{IP:a}", "fe80::1", """{"a":"fe80::1"}""")]
    [InlineData("^%{IP:a}$", "::ffff:10.0.0.1", """{"a":"::ffff:10.0.0.1"}""")]
    [InlineData("%{BOOL:ok:boolean}", "true", """{"ok":true}""")]
    [InlineData("(?P<git.sha>\\w+)", "abc", """{"git.sha":"abc"}""")]
    [InlineData("%{TIMESTAMP_ISO8601:at} %{LOGLEVEL:level} %{GREEDYDATA:text}", "2026-01-02T03:04:05.6Z WARN a b",
        """{"at":"2026-01-02T03:04:05.6Z","level":"WARN","text":"a b"}""")]
    [InlineData("%{SYSLOGBASE} %{GREEDYDATA:text}", "Jan  2 03:04:05 host1 sshd[12]: hello",
        """
        {"timestamp":"Jan  2 03:04:05","host.hostname":"host1","process.name":"sshd","process.pid":12,
        "text":"hello"}
        """)]
    [InlineData("%{COMBINEDAPACHELOG}",
        "10.0.0.1 - ann [02/Jan/2026:03:04:05 +0000] \"GET /a?b=c HTTP/1.1\" 200 12 \"-\" \"curl/8\"",
        """
        {"source.address":"10.0.0.1","user.name":"ann","timestamp":"02/Jan/2026:03:04:05 +0000",
        "http.request.method":"GET","url.original":"/a?b=c","http.version":"1.1","http.response.status_code":200,
        "http.response.body.bytes":12,"user_agent.original":"curl/8"}
        """)]
    [InlineData("%{URI:url}", "see https://ann@example.org:8080/a/b?c=d now", """
        {"url":"https://ann@example.org:8080/a/b?c=d"}
        """)]
    [InlineData("%{INT:a} x", "1 y", "{}")]
    public void Parts_have_the_names_and_types_of_the_pattern(string pattern, string text, string expected)
    {
        Assert.True(GrokPattern.TryCompile(pattern, None, namedOnly: true, out var compiled, out var error), error);
        var found = new Dictionary<string, object?>();

        Assert.True(compiled.TryMatch(text, found, out error), error);

        Assert.Equal(expected.Replace("\n", "").Trim(), OtlpValueJson.Write(found));
    }

    [Fact]
    public void Parts_without_a_name_have_that_of_their_pattern_where_they_are_wanted()
    {
        var own = new Dictionary<string, string> { ["PAIR"] = "%{INT:left}-%{INT}" };
        var found = new Dictionary<string, object?>();

        Assert.True(GrokPattern.TryCompile("%{PAIR}", own, namedOnly: false, out var compiled, out _));
        compiled.TryMatch("1-2", found, out _);

        Assert.Equal("""{"PAIR":"1-2","left":"1","INT":"2"}""", OtlpValueJson.Write(found));
    }

    [Theory]
    [InlineData("%{NOTHING}", "there is no pattern NOTHING")]
    [InlineData("%{LOOP}", "the pattern LOOP refers to itself")]
    [InlineData("%{BOMB}", "it has more than 250000 characters")]
    [InlineData("(", "missing closing )")]
    public void A_pattern_that_cannot_be_is_refused(string pattern, string message)
    {
        var bomb = string.Concat(Enumerable.Repeat("%{MANY}", 1000));
        var own = new Dictionary<string, string>
        {
            ["LOOP"] = "%{LOOP}", ["MANY"] = string.Concat(Enumerable.Repeat("%{IP}", 1000)), ["BOMB"] = bomb,
        };

        Assert.False(GrokPattern.TryCompile(pattern, own, namedOnly: true, out _, out var error));

        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_pattern_is_refused_or_matches_and_never_throws()
    {
        var own = new Dictionary<string, string> { ["LOOP"] = "a%{LOOP}b%{LOOP}" };
        Fuzz.Run(5000, random =>
        {
            var pattern = random.Next(2) == 0 ? Fuzz.Text(random, Pieces, 12)
                : Fuzz.Damage(random, "%{IP:client.ip} (?P<code>%{INT:n:int}) %{NOTSPACE}", Pieces);
            if (GrokPattern.TryCompile(pattern, own, random.Next(2) == 0, out var compiled, out var error))
                compiled.TryMatch("10.0.0.1 200 a", new Dictionary<string, object?>(), out _);
            else Assert.NotEmpty(error);
        });
    }
}
