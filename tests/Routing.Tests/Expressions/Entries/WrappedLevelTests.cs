using System.Text;
using System.Text.Json;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Tests.Expressions.Entries;

public sealed class WrappedLevelTests
{
    [Theory]
    [InlineData("error", "2026-01-01 10:00:00 ERROR payment declined")]
    [InlineData("error", "the worker reports an ERROR")]
    [InlineData("error", """{"level":"error","msg":"declined"}""")]
    [InlineData("warn", "level=warn msg=slow")]
    [InlineData("debug", "[debug] opened")]
    [InlineData("info", "INFO serving /img/error.png")]
    [InlineData("fatal", "PHP Fatal error:  Uncaught Error: no pay() in /srv/a.php:3")]
    public void A_line_keeps_its_level_in_every_envelope(string level, string line)
    {
        var quoted = JsonSerializer.Serialize(line);
        string[] wrapped =
        [
            $$"""{"msg":"a","_entry":{{quoted}}}""", $$"""{"body":{{quoted}},"flags":1}""",
            $$"""{"body":{"msg":{{quoted}}},"flags":1}""", $$"""{"PRIORITY":"6","MESSAGE":{{quoted}}}""",
            $$"""{"level":6,"short_message":{{quoted}}}""", $"<30>Jan  1 10:00:00 web shop[7]: {line}",
            $"<30>1 2026-01-01T10:00:00Z web shop 77 shop - {line}", $"NOTICE: PHP message: {line}",
            $"<14>1 2026-01-01T10:00:00Z web shop - - [a@1 b=\"c] d\"][e@1] \uFEFF{line}", $"\uFEFF{line}", $"\r{line}",
        ];

        Assert.All(wrapped, text => Assert.Equal(level, LevelOf(text)));
    }

    [Theory]
    [InlineData("error", "INFO deploy started\n  ERROR: step 3 failed")]
    [InlineData("error", "Running migrations\n  error: migration 7 failed")]
    [InlineData("error", "{\n  \"level\": \"error\",\n  \"message\": \"declined\"\n}")]
    [InlineData("error", """{"kubernetes":{"pod":"a"},"log_processed":{"level":"error","msg":"declined"}}""")]
    [InlineData("error", """{"time":1,"message":{"level":"error"}}""")]
    [InlineData("error", "event='declined' level='error' logger='shop'")]
    [InlineData("error", "{'level': 'error', 'event': 'declined'}")]
    [InlineData("error", "{:level=>:error, :event=>\"declined\"}")]
    [InlineData("error", "time=2026-01-01T10:00:00Z,level=ERROR,msg=declined")]
    [InlineData("error", "[time=2026-01-01T10:00:00Z] [level=ERROR] declined")]
    [InlineData("error", """2026-01-01T10:00:00Z web1 shop {"level":50,"msg":"declined"}""")]
    [InlineData("error", "2026-01-01 10:00:00 UTC,\"shop\",77,3/7,0,ERROR,42P01,\"no such table\",,")]
    [InlineData("fatal", "Jan  1 10:00:00 web1 kernel: Kernel panic - not syncing: Fatal exception")]
    [InlineData("fatal", "WARNING: [pool www] child 7 said into stderr: \"NOTICE: PHP message: PHP Fatal error: x\"")]
    [InlineData("info", "<27>1 2026-01-01T10:00:00Z web shop 77 shop - 10:00:00 INFO served")]
    [InlineData("error", "<27>Jan  1 10:00:00 web shop[7]: warning threshold exceeded")]
    [InlineData("info", "INFO settings\n  error: /var/log/error.log\n  level: error\n  ERROR: 0\n  error: 'a b',")]
    [InlineData("warn", "WARN retrying\n  ERROR: deadlock detected")]
    [InlineData("unknown", """{"to":"ann","body":"ERROR: a quote","req":{"level":"error","msg":"a"}}""")]
    [InlineData("unknown", """saved the player {"user":{"level":"error"},"level":50}""")]
    [InlineData("unknown", "fetching /a?b=1,level=error and /a,ERROR,b")]
    [InlineData("unknown", "starting with log level: error")]
    [InlineData("unknown", "level= error=none q=\"a level=error\"")]
    [InlineData("unknown", "query: SELECT id FROM alarms WHERE severity = 'critical'")]
    [InlineData("unknown", "UPDATE alarms SET message='late', level='error'")]
    [InlineData("unknown", "Logging started with level: error")]
    [InlineData("unknown", "Logging started with level: ERROR")]
    [InlineData("unknown", "Options: { port: 80, level: 'error' }")]
    [InlineData("unknown", "level = error")]
    [InlineData("error", "  \"level\": \"error\",")]
    [InlineData("unknown", "saved Alarm(id=7, severity='critical', message='hot')")]
    [InlineData("unknown", "{\n  logging: {\n    level: 'error'\n  }\n}")]
    [InlineData("unknown", """{"alarm":{"severity":"critical","message":"hot"},"event":"saved"}""")]
    [InlineData("unknown", "event='saved' alarm={'severity': 'critical', 'message': 'hot'}")]
    [InlineData("error", """{"message":"relayed","json":{"level":"error","msg":"declined"}}""")]
    [InlineData("error", """{"host":"a","data":{"level":"error","msg":"declined"}}""")]
    [InlineData("error", "time=10:00:00, msg=the card was declined, level=error")]
    [InlineData("error", "time: 10:00:00, app: shop, level: error, message: declined")]
    [InlineData("error", "Jan  1 10:00:00 web shop[7]: event='declined' level='error'")]
    [InlineData("error", "shop | {'level': 'error', 'event': 'declined'}")]
    [InlineData("error", "2026-01-01 10:00:00 shop [level=error] declined")]
    [InlineData("unknown", "2026-01-31 08:00:00 - Shop::Worker - started")]
    public void A_stated_level_counts_and_a_mentioned_one_does_not(string level, string entry)
    {
        var reader = default(EntryReader);
        foreach (var line in entry.Split('\n')) reader.Read(0, null, [], Encoding.UTF8.GetBytes(line));

        Assert.Equal(level, LevelOf(entry));
        Assert.Equal(level, LineLevels.NameOf(reader.EntryLevel));
    }

    [Theory]
    [InlineData("status=HIT status=200 method=purge", true)]
    [InlineData("status>=500", false)]
    [InlineData("-status=HIT", false)]
    public void The_pairs_of_a_server_match_in_its_access_log_and_those_of_a_client_do_not(string filter, bool matches)
    {
        var line = """::1 - status=500 [08:00:00] "GET /?status=501" 200 " status=502" method="purge" status=HIT"""u8;

        Assert.Equal(matches, new FilterMatcher(LogFilter.Parse(filter)).IsMatch(new LabelSets().Empty, [], line));
    }

    private static string LevelOf(string line) => LineLevels.NameOf(LineLevels.OfText(Encoding.UTF8.GetBytes(line)));
}
