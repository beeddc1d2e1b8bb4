using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Tests.Expressions.Filters;

public sealed class LogFilterTests
{
    private static readonly LabelSet Stream = new LabelSets().Of([new Label("app", "api"), new Label("env", "prod")]);

    [Theory]
    [InlineData("", "anything", true)]
    [InlineData("timeout", "a TimeOut.", true)]
    [InlineData("timeout", "timeouts, read_timeout", false)]
    [InlineData("10.0.0.1", "from 10.0.0.1:80", true)]
    [InlineData("10.0.0.1", "from 10.0.0.12", false)]
    [InlineData("/cart", "GET /api/cart?id=1", true)]
    [InlineData("ärger", "„ÄRGER“", true)]
    [InlineData("rger", "Ärger", false)]
    [InlineData("ärger", "verärgert", false)]
    [InlineData("b a", "a b", true)]
    [InlineData("a c", "a b", false)]
    [InlineData("\"med OU\"", "timed out", true)]
    [InlineData("\"out timed\"", "timed out", false)]
    [InlineData("`\"id\":7`", "{\"id\":7}", true)]
    [InlineData("\"say \\\"hi\\\"\"", "say \"hi\"", true)]
    [InlineData("-health", "GET /health", false)]
    [InlineData("-health", "healthy", true)]
    [InlineData("-\"health\"", "healthy", false)]
    [InlineData("env=prod", "env=dev", true)]
    [InlineData("env!=prod", "x", false)]
    [InlineData("-env=prod", "x", false)]
    [InlineData("env=~pr.*", "x", true)]
    [InlineData("env!~pr", "x", true)]
    [InlineData("service=api service_name=api", "x", true)]
    [InlineData("service=web", "service=web", false)]
    [InlineData("status=500", "{\"http\": {\"status\": 500}}", true)]
    [InlineData("status=500", "old_status=500 status=5000", false)]
    [InlineData("user=\"a b\"", "user=\"a b\" n=1", true)]
    [InlineData("user=\"\"", "n=1", true)]
    [InlineData("level=error", "{\"level\":\"ERR\"}", true)]
    [InlineData("level=WARNING", "[warn] disk", true)]
    [InlineData("level=error", "level=info msg=error", false)]
    [InlineData("level=~error|fatal", "panic: nil", true)]
    [InlineData("level!=unknown", "plain", false)]
    [InlineData("level=audit", "level=audit", true)]
    [InlineData("{app=\"api\"} |= \"Time\"", "timeout", false)]
    [InlineData("# mine\n {service_name=\"api\"} |= \"time\"", "timeout", true)]
    [InlineData("{} | json | took > 5", "{\"took\":7}", true)]
    [InlineData("{} | json | took > 5", "{\"took\":3}", false)]
    [InlineData("{} | detected_level=\"warn\"", "lvl=warn", true)]
    [InlineData("error level=error", "\u001b[1;31mERROR\u001b[0m disk", true)]
    [InlineData("error level=error", "{\"log\":\"\\u001b[31merror\\u001b[0m\"}", true)]
    [InlineData("error", "app: #033[31merror#033[0m", true)]
    [InlineData("-error", "\u001b[31merror", false)]
    [InlineData("error", "\u001b[31merrors", false)]
    [InlineData("\"error disk\" n=1", "\u001b[31mERROR\u001b[0m disk \u001b[36mn\u001b[0m=1", true)]
    [InlineData("数据库", "数据库连接失败", true)]
    [InlineData("redis", "连接redis失败", true)]
    [InlineData("数据库", "\"\\u6570\\u636e\\u5e93\\u8fde\"", true)]
    [InlineData("エラー", "接続エラーです", true)]
    [InlineData("second", "\"first\\nsecond\"", true)]
    [InlineData("second", "\"first\\\\nsecond\"", false)]
    [InlineData("new temp", "C:\\new\\temp", true)]
    [InlineData("level=info", "{\"msg\":\"{\\\"level\\\":\\\"error\\\"}\",\"level\":\"info\"}", true)]
    [InlineData("level=warn", "{\"severity_text\":\"WARN\",\"msg\":\"error\"}", true)]
    [InlineData("uid=0", "by (uid=0)", true)]
    [InlineData("uid=0", "uid=0,gid=1", true)]
    [InlineData("uid=0", "uid=0(root)", true)]
    [InlineData("uid=0", "ann(uid=7) by (uid=0).", true)]
    [InlineData("uid=0", "euid=0 uid=0.5 uid=0,5 uid=01", false)]
    [InlineData("uid!=0", "(uid=0)", false)]
    [InlineData("tags=a,b", "tags=a,b n=1", true)]
    [InlineData("user=\"\"", "user=(none)", false)]
    [InlineData("user=jö", "{\"user\":\"j\\u00f6\"}", true)]
    [InlineData("fail*", "it Failed", true)]
    [InlineData("fail*", "unfailing", false)]
    [InlineData("*exception", "IOException:", true)]
    [InlineData("*exception", "exceptions", false)]
    [InlineData("java*exception", "java.io.IOException", true)]
    [InlineData("java*exception", "java has an exception", false)]
    [InlineData("***", "a b", false)]
    [InlineData("count(*)", "select count(*)", true)]
    [InlineData("error|fatal", "FATAL x", true)]
    [InlineData("error|fatal", "errors", false)]
    [InlineData("-error|fatal", "fatal", false)]
    [InlineData("a||b", "a", false)]
    [InlineData("level=warning|fatal", "PANIC: nil", true)]
    [InlineData("level>=warn", "error", true)]
    [InlineData("level>=warn", "info", false)]
    [InlineData("status=5*", "status=503", true)]
    [InlineData("status=\"5*\"", "status=503", false)]
    [InlineData("env=dev|prod", "x", true)]
    [InlineData("id=*", "x", false)]
    [InlineData("status>=500", "{\"status\":\"500\"}", true)]
    [InlineData("status>=500", "status=99", false)]
    [InlineData("status<500", "no status", false)]
    [InlineData("status>=500", "alert if status>=500", true)]
    [InlineData("took>1s", "took=900ms", false)]
    [InlineData("took>1s", "took=1m2s", true)]
    [InlineData("size>1KB", "size=1001", true)]
    [InlineData("List<String>", "a List<String> b", true)]
    [InlineData("http.method=GET", "{\"http\":{\"a\":\"}\",\"method\":\"GET\"}}", true)]
    [InlineData("http.method=GET", "{\"http.method\":\"GET\"}", true)]
    [InlineData("http.method=get", "http.method=GET", true)]
    [InlineData("http.method=GET", "{\"http\":{\"method\":\"PUT\"},\"db\":{\"method\":\"GET\"}}", false)]
    [InlineData("service.name=web", "{\"service\":{\"name\":\"web\"}}", true)]
    [InlineData(".id=3", "{\"user\":{\"id\":1},\"id\": 3}", true)]
    [InlineData(".id=1", "{\"user\":{\"id\":1},\"id\":3}", false)]
    [InlineData(".id=1", "{\"a\":[{\"id\":1}],\"b\":\"id\",\"c\":\"id=1\",\"id", false)]
    [InlineData(".id!=1", "{\"user\":{\"id\":1}}", true)]
    [InlineData(".user.id=1", "{\"user\":{\"id\":\"1\"}}", true)]
    [InlineData(".user.id=1", "{\"a\":{\"user\":{\"id\":1}}}", false)]
    [InlineData(".id=1", "user.id=1 id=3", false)]
    [InlineData(".id=3", "user.id=1 id=3", true)]
    [InlineData(".env=prod", "only the label has it", false)]
    [InlineData(".NET", "on .NET 10", true)]
    [InlineData("java.home=", "java.home=/opt", true)]
    public void A_filter_takes_the_lines_that_it_names(string filter, string line, bool isTaken) =>
        Assert.Equal(isTaken, Takes(filter, line));

    [Theory]
    [InlineData("a \"b", "col 3: expected a closing \"")]
    [InlineData("a - b", "expected a word after -")]
    [InlineData("service= api", "expected a value after service=")]
    [InlineData("service = api", "name=value without spaces")]
    [InlineData("error |= \"x\"", "must start with a selector")]
    [InlineData("\"id\":7", "expected a space after the closing quote")]
    [InlineData("{\"id\":7}", "JSON text")]
    [InlineData("\"\"", "expected text")]
    [InlineData("a=~(", "col 4")]
    [InlineData("rate({a=\"b\"}[1m])", "found a function")]
    [InlineData("{a=", "expected a quoted string, found")]
    public void A_mistake_says_what_was_expected(string filter, string message) => Assert.Contains(
        message, Assert.Throws<LogQlException>(() => LogFilter.Parse(filter)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("fail -health uid=0 \"a b\"", "\"fail\" -\"health\" uid=0 \"a b\"")]
    [InlineData("err|fat*", "*err*|*fat*")]
    [InlineData("a\\\"b", "\"a\\\\\\\"b\"")]
    [InlineData("{} |= \"a\"", "{} |= \"a\"")]
    public void Contains_widens_words_and_nothing_else(string filter, string expected) =>
        Assert.Equal(expected, LogFilter.ToContains(filter));

    [Fact]
    public void Length_and_terms_are_limited()
    {
        Assert.Throws<LogQlException>(() => LogFilter.Parse(new string('a', LogFilter.LengthMax + 1)));
        Assert.Throws<LogQlException>(() => LogFilter.Parse(string.Join(' ', Enumerable.Repeat("a", 65))));
    }

    [Theory]
    [InlineData("{\"msg\":\"no error\",\"level\": \"info\"}", "info")]
    [InlineData("{\"level\":50}", "error")]
    [InlineData("ts=1 Severity=Critical", "critical")]
    [InlineData("12:00 WARNING then an error", "warn")]
    [InlineData("the level is high: errors", "unknown")]
    public void The_text_tells_a_level(string line, string level) =>
        Assert.Equal(level, LineLevels.NameOf(LineLevels.OfText(Encoding.UTF8.GetBytes(line))));

    [Fact]
    public void Random_words_are_found_where_a_regular_expression_finds_them()
    {
        var random = new Random(24);
        string Make(int most) => new(random.GetItems<char>("aAbäÄ1_. ", random.Next(1, most)));
        for (var i = 0; i < 5000; i++)
        {
            var (word, line) = (Make(4).Replace(' ', '.'), Make(30));
            var pattern = $@"{(word[0] == '.' ? "" : @"\b")}{Regex.Escape(word)}{(word[^1] == '.' ? "" : @"\b")}";

            var expected = Regex.IsMatch(line, pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

            Assert.True(expected == Takes(word, line), $"{word} in {line}");
        }
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Random_filters_are_understood_or_refused()
    {
        var random = new Random(24);
        for (var i = 0; i < 20_000; i++)
        {
            var filter = new string(random.GetItems<char>("a1 *.<>-=!~\"`\\{}|(#\n\ud800", random.Next(9)));

            var failure = Record.Exception(() => Takes(filter, "a=\"1\\ \"a\": ä"));

            Assert.True(failure is null or LogQlException, $"{filter}: {failure}");
        }
    }

    private static bool Takes(string text, string line)
    {
        var filter = LogFilter.Parse(text);
        return filter.Selects(Stream) && new FilterMatcher(filter).IsMatch(Stream, [], Encoding.UTF8.GetBytes(line));
    }
}
