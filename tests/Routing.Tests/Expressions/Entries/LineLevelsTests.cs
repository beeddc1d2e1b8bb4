using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Support;

namespace Weir.Routing.Tests.Expressions.Entries;

public sealed class LineLevelsTests
{
    private const string Client = "203.0.113.3 - - [31/Jan/2026:08:00:00 +0000]";

    [Theory]
    [InlineData("error", """{"time":"x","tags":{"level":"info"},"ids":[1,"]"],"level":"ERROR","msg":"m"}""")]
    [InlineData("info", """{ "severity": "critical", "level": "info" }""")]
    [InlineData("warn", """{"severity":"WARNING","message":"m"}""")]
    [InlineData("fatal", """{"level":60,"pid":1}""")]
    [InlineData("error", """{"message":"m","level":400}""")]
    [InlineData("error", """{"version":"1.1","level":3,"short_message":"m"}""")]
    [InlineData("warn", """{"PRIORITY":"4","MESSAGE":"m"}""")]
    [InlineData("error", """{"severity_number":17}""")]
    [InlineData("critical", """{"levelno":50}""")]
    [InlineData("info", """{"EventId":0,"LogLevel":"Information","Message":"error"}""")]
    [InlineData("error", """{"@t":"x","@mt":"m","@l":"Error"}""")]
    [InlineData("info", """{"@t":"x","@mt":"m"}""")]
    [InlineData("warn", """{"log":{"logger":"a","level":"warn"}}""")]
    [InlineData("error", """{"text":"m","record":{"level":{"icon":"x","name":"ERROR"}}}""")]
    [InlineData("debug", """{"t":{"$date":"2026-01-31T08:00:00Z"},"s":"D2",  "c":"NETWORK"}""")]
    [InlineData("error", """{"log":"2026/01/31 08:00:00 [error] 7#7: no upstream\n","stream":"stderr"}""")]
    [InlineData("warn", """{"log":"{\"level\":\"warn\"}\n"}""")]
    [InlineData("error", """{"method":"GET","path":"/info","status":502}""")]
    [InlineData("info", """{"req":{"url":"/error"},"res":{"statusCode":404}}""")]
    [InlineData("error", "ts=2026-01-31T08:00:00Z msg=\"level=info is gone\" level=error")]
    [InlineData("error", "time=x level=ERROR+2 msg=m")]
    [InlineData("error", "t=x lvl=eror msg=m")]
    [InlineData("error", "method=GET path=/ status=503")]
    [InlineData("warn", "Jan 31 08:00:00 web dockerd[7]: time=\"x\" level=warning msg=\"an ERROR\"")]
    [InlineData("info", """2026-01-31T08:00:00Z stdout F {"level":"info"}""")]
    public void A_record_has_the_level_of_its_field_else_of_its_message_or_status(string level, string line) =>
        Assert.Equal(level, LevelOf(line));

    [Theory]
    [InlineData("warn", "name=cart-0 kind=Pod eventRV=7 reason=BackOff type=Warning count=3 msg=\"Back-off\" ")]
    [InlineData("warn", "name=cart-0 kind=Pod eventRV=7 reason=Failed type=Warning msg=\"Error: ErrImagePull\" ")]
    [InlineData("warn", """{"count":3,"eventRV":"7","kind":"Pod","msg":"Back-off","name":"cart-0","type":"Warning"}""")]
    [InlineData("unknown", "name=cart-0 kind=Pod eventRV=7 reason=Pulled type=Normal msg=\"type=Warning\" ")]
    [InlineData("unknown", "name=storm kind=Weather reason=wind type=Warning msg=\"issued\"")]
    [InlineData("info", """{"type":"Warning","level":"info","msg":"banner shown"}""")]
    public void Only_a_Kubernetes_event_has_the_level_of_its_type(string level, string line) =>
        Assert.Equal(level, LevelOf(line));

    [Theory]
    [InlineData("error", "2026-01-31T08:00:00.001Z ERROR 1 --- [main] c.s.Start : no info")]
    [InlineData("warn", "08:00:00.001 [error-handler-1] WARN  shop.Start - slow")]
    [InlineData("info", "[2026-01-31T08:00:00,001][INFO ][o.e.n.Node] an ERROR is ignored")]
    [InlineData("error", "31-Jan-2026 08:00:00.001 SEVERE [main] shop.Start.run no listener")]
    [InlineData("debug", "FINE: opened")]
    [InlineData("info", "[08:00:00] [Server thread/INFO]: done")]
    [InlineData("critical", "CRITICAL:root:no disk")]
    [InlineData("error", "2026-01-31 08:00:00,001 - shop - ERROR - no disk")]
    [InlineData("warn", "[2026-01-31 08:00:00,001: WARNING/Worker-2] slow")]
    [InlineData("error", "[E 260131 08:00:00 web:7] no handler")]
    [InlineData("warn", "/app/a.py:3: DeprecationWarning: use b")]
    [InlineData("error", "E0131 08:00:00.000001       1 sync.go:12] cannot list")]
    [InlineData("warn", "2026-01-31T08:00:00.001Z\twarn\tads\tslow")]
    [InlineData("warn", "W260131 08:00:00.000001 12 node.go:12  slow")]
    [InlineData("fatal", "FATA[0000] no port")]
    [InlineData("error", "8:00AM ERR cannot decode")]
    [InlineData("error", "2026-01-31 08:00:00.000001 E | raft: lost")]
    [InlineData("warn", "2026-01-31T08:00:00Z W! [inputs.cpu] slow")]
    [InlineData("error", "fail: Shop.Login[1]")]
    [InlineData("trace", "trce: Shop.Login[1]")]
    [InlineData("fatal", "[08:00:00 FTL] ended")]
    [InlineData("warn", "2026-01-31 08:00:00.0001|WARN|Shop|slow")]
    [InlineData("info", "\e[32m[Nest] 1  - \e[39m01/31/2026, 08:00:00 AM \e[32m    LOG\e[39m [Pages] Error page")]
    [InlineData("error", "npm error code ENOENT")]
    [InlineData("warn", "W, [2026-01-31T08:00:00.000001 #7]  WARN -- : slow")]
    [InlineData("info", "2026-01-31T08:00:00Z pid=1 tid=a INFO: start")]
    [InlineData("error", "[2026-01-31 08:00:00] production.ERROR: no database")]
    [InlineData("fatal", "[31-Jan-2026 08:00:00 UTC] PHP Fatal error:  Uncaught Exception: x")]
    [InlineData("debug", "[2026-01-31T08:00:00Z DEBUG shop::cart] opened")]
    [InlineData("fatal", "2026/01/31 08:00:00 [alert] 7#7: no worker")]
    [InlineData("error", "[Sat Jan 31 08:00:00.000001 2026] [core:error] [pid 7] denied")]
    [InlineData("info", "2026-01-31 08:00:00.000 UTC [90] shop@db LOG:  statement: SELECT 'ERROR'")]
    [InlineData("warn", "2026-01-31T08:00:00.000001Z 0 [Warning] [MY-010068] [Server] self signed")]
    [InlineData("info", "2026-01-31T08:00:00.000001Z 0 [System] [MY-010116] [Server] starting")]
    [InlineData("warn", "1:M 31 Jan 2026 08:00:00.001 # Memory overcommit must be enabled")]
    [InlineData("info", "1:M 31 Jan 2026 08:00:00.001 * Ready")]
    [InlineData("debug", "01-31 08:00:00.001  1702  2395 D Window: drawn")]
    [InlineData("error", "2026.01.31 08:00:00.000001 [ 7 ] {} <Error> Storage: lost")]
    [InlineData("error", "### ERROR: no backup")]
    [InlineData("error", "<3>cannot mount")]
    [InlineData("info", "<14>Jan 31 08:00:00 web cron[7]: started")]
    [InlineData("error", "<14>Jan 31 08:00:00 web shop[7]: ERROR no disk")]
    [InlineData("fatal", "Jan 31 08:00:00 web sshd[7]: fatal: Write failed")]
    [InlineData("error", "Sat Jan 31 08:00:00 2026 daemon.err dnsmasq[7]: no server")]
    [InlineData("error", "Error connecting to the database")]
    [InlineData("error", "Error Number: 1045")]
    public void A_header_states_the_level(string level, string line) => Assert.Equal(level, LevelOf(line));

    [Theory]
    [InlineData("info", Client + " \"GET /img/error.png HTTP/1.1\" 200 12 \"-\" \"ERROR: bot\"")]
    [InlineData("info", "203.0.113.3 - ERROR [31/Jan/2026:08:00:00 +0000] \"GET / HTTP/1.1\" 401 0")]
    [InlineData("info", Client + " \"GET /a\\\" 500 b HTTP/1.1\" 400 0")]
    [InlineData("error", Client + " \"GET /api/user/info HTTP/1.1\" 500 17")]
    [InlineData("error", "[2026-01-31T08:00:00.001Z] \"POST /pay HTTP/2\" 503 UF 0 91")]
    [InlineData("info", "GET /a|ERROR[error] 200 1.2 ms - 12")]
    [InlineData("error", "[GIN] 2026/01/31 - 08:00:00 | 500 |  1ms | 203.0.113.3 | GET      \"/cart\"")]
    [InlineData("error", "203.0.113.3:1 [31/Jan/2026:08:00:00.1] in out/a 0/0/1/2/3 502 9 - - \"GET / HTTP/1.1\"")]
    [InlineData("error", "Completed 500 Internal Server Error in 3ms")]
    public void An_access_log_has_the_level_of_its_status(string level, string line) =>
        Assert.Equal(level, LevelOf(line));

    [Theory]
    [InlineData("Traceback (most recent call last):")]
    [InlineData("org.postgresql.util.PSQLException: FATAL: recovery")]
    [InlineData("Jan 31 08:00:00 web java[7]: Exception in thread \"main\" java.lang.Error")]
    [InlineData("panic: runtime error: index out of range")]
    [InlineData("2026/01/31 08:00:00 http: panic serving 203.0.113.3:1: boom")]
    [InlineData("thread 'main' panicked at src/main.rs:2:5:")]
    [InlineData("app.rb:3:in 'pay': no card (RuntimeError)")]
    [InlineData("/app/config.js:14")]
    [InlineData("Could not pay:\nTraceback (most recent call last):\n  File \"a.py\", line 1\nKeyError: 1")]
    [InlineData("Jan 31, 2026 8:00:00 AM shop.Start run\nSEVERE: no listener")]
    [InlineData("feign.FeignException$NotFound: [404] during [GET]")]
    [InlineData("ActiveRecord::RecordNotFound (no user 7):")]
    [InlineData("the job has changed its state to ERROR")]
    [InlineData("node 7 of the rack reports an ERROR in its fan")]
    [InlineData("[01.31 08:00:00] chat.exe - example.com:80 error : cancelled")]
    public void A_crash_or_a_word_that_stands_out_is_an_error(string line) => Assert.Equal("error", LevelOf(line));

    [Theory]
    [InlineData("")]
    [InlineData("Sync finished with 0 errors")]
    [InlineData("    0 Error(s)")]
    [InlineData("opened /var/log/ERROR/a and error.log at https://example.com/?level=error")]
    [InlineData("the user typed \"ERROR: x\" and 'FATAL'")]
    [InlineData("sync done, err: <nil>")]
    [InlineData("starting with LOG_LEVEL=ERROR and --log-level=debug")]
    [InlineData("Debug mode is off")]
    [InlineData("the worker has stopped with level=error today")]
    [InlineData("2026-01-31 08:00:00 the log level is set to ERROR")]
    [InlineData("see the stack trace: none, more info: none")]
    [InlineData("2026-01-31T08:00:00Z stdout F done")]
    [InlineData("2026-01-31 08:00:00 - started")]
    [InlineData("2026-01-31 08:00:00.000 UTC [90] STATEMENT:  SELECT ERROR FROM t")]
    [InlineData("Error Number:-2,State:0,Class:11")]
    [InlineData("QUERY:  SELECT ERROR FROM t")]
    [InlineData("\tat com.shop.Error.create(Error.java:7)")]
    [InlineData("Caused by: java.sql.SQLException: FATAL: recovery")]
    [InlineData("""{"user":{"level":"error"},"error":"ERROR: x","status":500,"level":3}""")]
    [InlineData("state=ERROR err=\"FATAL: x\" at=20")]
    public void Other_mentions_of_a_level_state_none(string line) => Assert.Equal("unknown", LevelOf(line));

    [Theory]
    [InlineData("SEVERE", "error")]
    [InlineData("E", "error")]
    [InlineData("informational", "info")]
    [InlineData("50", "error")]
    [InlineData("audit", "unknown")]
    public void A_label_wins_over_the_text(string value, string level)
    {
        var stream = new LabelSets().Of([new Label("level", value)]);

        Assert.Equal(level, LineLevels.NameOf(LineLevels.Of(LineLevels.OfStream(stream), [], "WARN x"u8)));
    }

    [Theory]
    [InlineData("status>=500", true)]
    [InlineData("status=200", false)]
    [InlineData("method=POST path=/api/orders", true)]
    [InlineData("path=/api/*", true)]
    [InlineData("path=/api", false)]
    [InlineData("-method=POST", false)]
    public void Status_method_and_path_are_fields_of_an_access_log(string filter, bool matches)
    {
        var line = Encoding.UTF8.GetBytes(Client + " \"POST /api/orders?status=200 HTTP/1.1\" 502 17");

        Assert.Equal(matches, new FilterMatcher(LogFilter.Parse(filter)).IsMatch(new LabelSets().Empty, [], line));
    }

    [Fact]
    public void Damaged_lines_get_a_level_or_none_and_never_fail()
    {
        string[] pieces =
        [
            " ", "\t", "\n", "\r", "\"", "\\", "[", "]", "(", ")", "{", "}", "<", ">", ":", "::", "=", "|", "/", ".",
            ",", "-", "'", "\e[1m", "é", "1", "500", "08:00:00", "E0131", "E", "Error", "level", "\"msg\":", "GET",
            "] \"", "{\"", ":in `", "at ", "panic: ", "node:", "stdout", "thread '", " panicked at ", "\"log\":",
            "! ", "<30>", "1 ", "\uFEFF", "\"level\"", "\"body\":", "error: ", "NOTICE: PHP message: ",
        ];
        Fuzz.Run(20_000, random =>
        {
            var text = Encoding.UTF8.GetBytes(Fuzz.Text(random, pieces, 12));

            Assert.True(Enum.IsDefined(LineLevels.OfText(text)));
            Assert.DoesNotContain('\n', StackSummary.FindException(text));
        });
    }

    private static string LevelOf(string line) => LineLevels.NameOf(LineLevels.OfText(Encoding.UTF8.GetBytes(line)));
}
