using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Grouping;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;
using Weir.Support;

namespace Weir.Routing.Tests.Expressions.Grouping;

public sealed class PatternCounterTests
{
    private readonly LabelSet _stream = new LabelSets().Empty;
    private readonly PatternCounter _counter = new();

    [Fact]
    public void The_pieces_of_a_trace_are_no_patterns_and_still_count()
    {
        var levels = default(EntryLevels);
        const string text = "ERROR failed\na.BError: x\n\tat a.B.c(B:1)\nCaused by: a.CError: y\nINFO up\n  port 80";

        foreach (var line in text.Split('\n').Select(one => Encoding.UTF8.GetBytes(one)))
            _counter.Add(_stream, 0, levels.Next(null, [], line), line);

        Assert.Equal((3, 3L), (_counter.Table.Complete().Count, _counter.Table.Other.Lines));
    }

    [Theory]
    [InlineData("<*> sshd[<*>]: closed by <*>",
        "Dec  9 10:00:01 alpha sshd[7]: closed by 10.0.0.1", "Jan 10 11:00:01 beta sshd[81]: closed by a.example.org")]
    [InlineData("sent <*> to shards <*>", "sent 12 KB to shards 1, 2, 3", "sent 1.5 MB to shards -4")]
    [InlineData("""{"user":"<*>","event":"login ok","level":"info"<*>}""",
        """{"user":"ann","event":"login ok","level":"info"}""",
        """{"user":"bo b","event":"login ok","level":"info","ids":[1]}""")]
    [InlineData("level=info msg=\"took <*>\" app=shop user=<*>",
        "level=info msg=\"took 3ms\" app=shop user=ann", "level=info msg=\"took 4s\" app=shop user=bob")]
    [InlineData("<*> \"GET /v1/users/<*>\" 200 <*>",
        "10.0.0.1 \"GET /v1/users/7 HTTP/1.1\" 200 5 curl", "10.0.0.2 \"GET /v1/users/8?a=b HTTP/2.0\" 200 9 Safari")]
    [InlineData("closed session <*> now", "closed session x7kq now", "closed session xvkq now")]
    [InlineData("login user=<*>", "login user=\e[35mann\e[0m", "login user=\e[35mbob\e[0m")]
    [InlineData("<*> - <*> [<*>] GET /", "10.0.0.1 - ann [27/Dec/2026] GET /", "10.0.0.1 - bob [27/Dec/2026] GET /")]
    [InlineData("took | <*> |", "took |    1ms |", "took |   20ms |")]
    [InlineData("用户<*>登录失败", "用户12登录失败", "用户345登录失败")]
    [InlineData("<*>ERROR<*> disk full", "\e[31mERROR\e[0m disk full", "ERROR disk full")]
    [InlineData("request failed<*>", "request failed\n  at one", "request failed\n  at two\n  at three")]
    [InlineData("""{"msg": "paid", "by": "<*>", "at": "<*>"}""",
        """{"msg": "paid", "by": "ann", "at": "1"}""", """{"msg": "paid", "by": "bo", "for": "x", "at": "2"}""")]
    [InlineData("""{"msg":"paid","by":<*>,"app":"shop"}""",
        """{"msg":"paid","by":"ann","app":"shop"}""", """{"msg":"paid","by":"bo","n":1,"app":"shop"}""")]
    [InlineData("""{"msg":"read <*>",<*>"ok":true}""",
        """{"msg":"read /a","ok":true}""", """{"msg":"read /b","n":1,"ok":true}""")]
    [InlineData("msg=paid by=<*> app=shop", "msg=paid by= app=shop", "msg=paid by=ann app=shop")]
    [InlineData("msg=opened path=<*>", "msg=opened path=/var/log/syslog", "msg=opened path=/etc/hosts")]
    public void Lines_that_differ_in_values_share_a_template(string template, string one, string other)
    {
        Assert.Equal([template], Group([one, other]));

        var forLoki = TemplateText.ToLokiPattern(_counter.Table.Complete()[0].Template);
        Assert.All(new[] { one, other }, line =>
            Assert.True(new PatternFilter(forLoki).IsMatch(Encoding.UTF8.GetBytes(line)), forLoki));
    }

    [Theory]
    [InlineData("the server has #", "started", "stopped", "crashed")]
    [InlineData("10:00 7 #connected to the server", "", "not ")]
    [InlineData("10:00 INFO app: event=# user=ann", "paid", "refunded")]
    [InlineData("10:00 INFO method=GET path=#", "/health status=200", "/health status=500", "/cart status=200")]
    [InlineData("# the job has ended", "DEBUG", "INFO", "WARN", "ERROR", "FATAL")]
    [InlineData("""{"level":#,"msg":"the job has ended"}""", "10", "20", "30", "40", "50")]
    [InlineData("""{"level":"info","event":"#","a":"b"}""", "user.in", "user.out", "s3_put", "s3_get", "paid")]
    [InlineData("""{"event": "#"}""", @"\u767b\u5f55", @"\u9000\u51fa")]
    [InlineData("level=info event=# user=ann", "login", "logout", "paid", "left", "came")]
    [InlineData("\"GET /api/shop/health HTTP/1.1\" # 2", "200", "204", "404", "500", "503")]
    [InlineData("event=# method=GET path=/api/shop/cart", "login", "logout", "paid", "left", "came")]
    public void Different_messages_levels_and_statuses_stay_apart(string line, params string[] words) => Assert.Equal(
        words.Length, Group(words.Select(word => line.Replace("#", word, StringComparison.Ordinal))).Count);

    [Theory]
    [InlineData(40)]
    [InlineData(3 * PatternTable.PatternsMax)]
    public void Words_with_many_variants_become_wildcards(int count)
    {
        var templates = Group(Enumerable.Range(0, count).SelectMany(i => new[]
        {
            $"user {Name(i)} has joined the room {Name(i + 7)}", $"no such user {Name(i)}",
        }));

        Assert.Equal(["user <*> has joined the room <*>", "no such user <*>"], templates);
        Assert.Equal(0, _counter.Table.Other.Lines);
    }

    [Fact]
    public void A_busy_path_keeps_its_pattern_among_many_others() => Assert.Equal(
        ["GET /health 200", "GET <*> 200"],
        Group(Enumerable.Range(0, 100).SelectMany(i => new[] { "GET /health 200", $"GET /{Name(i)} 200" })));

    [Theory]
    [InlineData("GET /users/7 200", "GET /users/8 200", "GET /users/7/orders 200")]
    [InlineData("GET /health 200", "GET /health?full=1 200", "GET /healthcare 200")]
    [InlineData("msg=request path=/health", "msg=request path=/health by=ann", "msg=request path=/healthcare")]
    [InlineData("""{"msg":"a","url":"\/v1\/up"}""", """{"msg":"a","url":"\/v1\/up","n":1}""",
        """{"msg":"a","url":"\/v1\/upload"}""")]
    public void The_expression_for_a_path_does_not_match_a_longer_path(string one, string other, string longer)
    {
        Group([one, other]);

        Assert.All(_counter.Table.Complete(), pattern =>
            Assert.False(GoRegex.Compile(TemplateText.ToExpression(pattern.Template)).IsMatch(longer)));
    }

    [Fact]
    public void Overflow_is_counted_as_other_and_a_late_noisy_pattern_still_comes_first()
    {
        var noise = Enumerable.Range(0, 10_000).Select(i => $"{Name(i)} {Name(i + 1)} {Name(i + 2)}");

        var templates = Group(noise.Concat(Enumerable.Repeat("the cache is warm", 30_000)));

        Assert.Equal("the cache is warm", templates[0]);
        Assert.InRange(templates.Count, 1, PatternTable.PatternsMax);
        Assert.Equal(40_000, _counter.Table.Complete().Sum(one => one.Lines) + _counter.Table.Other.Lines);
    }

    [Fact]
    public void A_line_of_a_known_pattern_allocates_nothing() => Allocations.AssertNone(() =>
    {
        _counter.Add(_stream, 0, LineLevel.Info, """{"msg":"done in 3 ms","user":"ann"}"""u8);
        _counter.Add(_stream, 0, LineLevel.Info, """{"msg":"done in 4 ms","user":"bob"}"""u8);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Kind", "Slow")]
    public void The_expression_of_a_pattern_matches_each_of_its_lines(int seed)
    {
        byte[][] pieces =
        [
            [0xFF], [0xE6], [.. Enumerable.Repeat((byte)'=', 600)],
            .. "\"\\`{}[]()=:,.-/*$ \t\r\n\u0001\u0003é数 ".Select(one => Encoding.UTF8.GetBytes($"{one}")),
            .. "/a?|url=|url=http://".Split('|').Select(Encoding.UTF8.GetBytes),
            .. "{\"|\"msg\":|msg=|path=|\"level\":|a b |to|7|200|GET /| HTTP/1\" |\e[1m|\\u00e9|error"
                .Split('|').Select(Encoding.UTF8.GetBytes),
        ];
        var random = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var (counter, parts) = (new PatternCounter(), random.GetItems(pieces, random.Next(14)));
            var lines = Enumerable.Range(0, 12).Select(_ => parts
                .SelectMany(part => random.Next(6) > 0 ? part : pieces[random.Next(pieces.Length)]).ToArray()).ToList();
            foreach (var line in lines) counter.Add(_stream, 0, LineLevel.Info, line);
            Assert.All(counter.Table.Complete(), pattern => Assert.True(pattern.IsValid(buckets: 0)));

            foreach (var line in lines)
            {
                var expression = TemplateText.ToExpression(counter.Find(line)!.Template);
                Assert.True(GoRegex.Compile(expression).IsMatch(line), $"{expression} {Convert.ToHexString(line)}");
                Assert.DoesNotContain(expression, unit => unit == '`' || char.IsControl(unit));
            }
        }
    }

    /// <summary>A distinct word without digits.</summary>
    private static string Name(int number) => $"x{string.Concat($"{number}".Select(digit => (char)(digit + 60)))}";

    private List<string> Group(IEnumerable<string> lines)
    {
        foreach (var line in lines.Select(Encoding.UTF8.GetBytes))
            _counter.Add(_stream, 0, LineLevels.OfText(line), line);
        return _counter.Table.Complete().ConvertAll(pattern => TemplateText.ToDisplay(pattern.Template));
    }
}
