using System.Net;
using System.Text;
using System.Text.Json;
using Weir.Node.Collect.Sources.Faro;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Faro;

/// <summary>Lines and labels of <c>faro.receiver</c> are those of Alloy.</summary>
public sealed class FaroLineTests : FaroTrial
{
    private const string NoTime = "timestamp=\"0001-01-01 00:00:00 +0000 UTC\"";

    private const string Everything = """
        {"events":[{"timestamp":"2026-03-01T10:00:04Z","name":"click","domain":"ui","attributes":{"id":"buy"}}],
         "measurements":[{"timestamp":"2026-03-01T10:00:03Z","type":"vitals","values":{"ttfb":14,"cls":0.25},
           "context":{"rating":"good"},"trace":{"trace_id":"t2"}}],
         "exceptions":[{"timestamp":"2026-03-01T10:00:02Z","type":"Error",
           "value":"Cannot read property 'find' of undefined","context":{"in":"Cart"},"stacktrace":{"frames":[
           {"function":"f","filename":"a.js","lineno":1,"colno":2},{"module":"m","filename":"b.js"}]}}],
         "logs":[{"timestamp":"2026-03-01T10:00:01.680Z","message":"a <b>","level":"info",
           "context":{"z":"1","a":"2","empty":""},"trace":{"trace_id":"t1","span_id":"s1"}}],
         "meta":{"app":{"name":"shop"}}}
        """;

    [Fact]
    public async Task Each_kind_has_its_line_of_logfmt()
    {
        await ListenAsync();

        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(Everything));

        const string Meta = " app_name=shop browser_mobile=false";
        Assert.Equal(
            [
                "timestamp=\"2026-03-01 10:00:01.68 +0000 UTC\" kind=log message=\"a <b>\" level=info context_a=2 "
                + "context_z=1 traceID=t1 spanID=s1" + Meta,
                "timestamp=\"2026-03-01 10:00:02 +0000 UTC\" kind=exception type=Error value=\"Cannot read property "
                + "'find' of undefined\" stacktrace=\"Error: Cannot read property 'find' of undefined\\n  at f "
                + "(a.js:1:2)\\n  at  (m|b.js:0:0)\" hash=2735541995122471342 context_in=Cart" + Meta,
                "timestamp=\"2026-03-01 10:00:03 +0000 UTC\" kind=measurement type=vitals cls=0.250000 ttfb=14.000000 "
                + "traceID=t2 context_rating=good value_cls=0.25 value_ttfb=14" + Meta,
                "timestamp=\"2026-03-01 10:00:04 +0000 UTC\" kind=event event_name=click event_domain=ui "
                + "event_data_id=buy" + Meta,
            ],
            Graph.Receiver.Lines);
        var arrival = Time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
        Assert.Equal([0L, 1, 2, 3], Graph.Receiver.Entries.Select(entry => entry.Timestamp - arrival));
    }

    [Fact]
    public async Task A_line_of_json_has_its_names_in_order_and_the_values_of_measurements_as_numbers()
    {
        await ListenAsync("log_format = \"json\"");

        await PostAsync(Everything);

        Assert.Contains("\"message\":\"a \\u003cb\\u003e\"", Graph.Receiver.Lines[0]);
        Assert.Equal("""
            {"app_name":"shop","browser_mobile":"false","cls":"0.250000","context_rating":"good","kind":"measurement",
            "timestamp":"2026-03-01 10:00:03 +0000 UTC","traceID":"t2","ttfb":"14.000000","type":"vitals",
            "value_cls":0.25,"value_ttfb":14}
            """.Replace("\n", ""), Graph.Receiver.Lines[2]);
    }

    [Fact]
    public async Task All_of_the_meta_ends_a_line()
    {
        await ListenAsync("log_format = \"\"");

        await PostAsync("""
            {"logs":[null],"unknown":[1],"meta":{"view":{"name":"v"},
             "browser":{"name":"b","version":"1","os":"o","mobile":true,"userAgent":"ua","language":"de",
               "viewportWidth":"3","viewportHeight":"4","brands":[{}]},
             "page":{"id":"p","url":"/u","attributes":{"a":"5"}},"session":{"id":"s","attributes":{"b":"6"}},
             "user":{"email":"e","ID":"i","username":"n","attributes":{"c":"7","d":null}},
             "app":{"name":"a","namespace":"ns","release":"r","version":"2","environment":"prod"},
             "sdk":{"name":"faro","version":"8","integrations":[{"name":"x","version":"9"},{"name":"y"}]}}}
            """);

        Assert.Equal(
            $"{NoTime} kind=log sdk_name=faro sdk_version=8 sdk_integrations=x:9,y: app_name=a app_namespace=ns "
            + "app_release=r app_version=2 app_environment=prod user_email=e user_id=i user_username=n user_attr_c=7 "
            + "session_id=s session_attr_b=6 page_id=p page_url=/u page_attr_a=5 browser_name=b browser_version=1 "
            + "browser_os=o browser_mobile=true browser_userAgent=ua browser_language=de browser_viewportWidth=3 "
            + "browser_viewportHeight=4 view_name=v", Assert.Single(Graph.Receiver.Lines));
    }

    [Fact]
    public async Task A_label_without_a_value_gets_that_of_the_field()
    {
        await ListenAsync("""extra_log_labels = {job = "web", kind = "", app_name = "", value_ttfb = "", no = ""}""");

        await PostAsync(Everything, "X-Scope-OrgID: chosen");

        Assert.Equal("""{app_name="shop", job="web", kind="log"}""", Graph.Receiver.Entries[0].Stream);
        Assert.Equal("""{app_name="shop", job="web", kind="measurement", value_ttfb="14"}""",
            Graph.Receiver.Entries[2].Stream);
    }

    [Fact]
    public async Task A_long_field_is_cut_for_a_label_and_stays_in_the_line()
    {
        await ListenAsync("""extra_log_labels = {message = ""}""");
        var start = new string('x', 2047);

        await PostAsync($$"""{"logs":[{"message":"{{start}}😀 more"}]}""");

        Assert.Equal($"{{message=\"{start}\"}}", Graph.Receiver.Entries[0].Stream);
        Assert.Contains("😀 more", Graph.Receiver.Lines[0]);
    }

    [Theory]
    [InlineData("null", "\"null\"", "null")]
    [InlineData(@"a\\b", @"a\b", @"a\\b")]
    [InlineData("a=b", "\"a=b\"", "a=b")]
    [InlineData(@"\""\t\r\b\f\u0001", @"""\""\t\r\u0008\u000c\u0001""", @"\""\t\r\b\f\u0001")]
    [InlineData(@"é&\u2028", "é&\u2028", @"é\u0026\u2028")]
    [InlineData(@"\u007f", @"""\u007f""", "\u007f")]
    [InlineData(@"\ud83d\ude00\ud83d", @"""😀\ufffd""", "😀\ufffd")]
    [InlineData(@"\ude00\\ud83d", @"""\ufffd\\ud83d""", "\ufffd\\\\ud83d")]
    public void Texts_are_quoted_as_go_does(string sent, string logfmt, string json)
    {
        var fields = FieldsOf($$"""{"logs":[{"message":"{{sent}}"}]}""");

        Assert.Equal($"{NoTime} kind=log message={logfmt}", FaroLine.ToLogfmt(fields));
        Assert.Contains($"\"message\":\"{json}\"", FaroLine.ToJson(fields), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("null", "0.000000", "0", "0")]
    [InlineData("0.0078125", "0.007812", "0.0078125", "0.0078125")]
    [InlineData("0.0234375", "0.023438", "0.0234375", "0.0234375")]
    [InlineData("-1e-7", "-0.000000", "-1e-07", "-1e-7")]
    [InlineData("1234567.5", "1234567.500000", "1.2345675e+06", "1234567.5")]
    [InlineData("1e21", "1000000000000000000000.000000", "1e+21", "1e+21")]
    public void Numbers_are_written_as_go_does(string sent, string decimals, string logfmt, string json)
    {
        var fields = FieldsOf($$$"""{"measurements":[{"values":{"a b":{{{sent}}}}}]}""");

        Assert.EndsWith($" ab={decimals} value_ab={logfmt}", FaroLine.ToLogfmt(fields));
        Assert.EndsWith($"\"value_a b\":{json}}}", FaroLine.ToJson(fields));
    }

    [Theory]
    [InlineData("2026-03-01T10:00:00.000Z", "2026-03-01 10:00:00 +0000 UTC")]
    [InlineData("2026-03-01T10:00:00.1234567891+00:00", "2026-03-01 10:00:00.123456789 +0000 UTC")]
    [InlineData("2026-03-01T10:00:00-05:30", "2026-03-01 10:00:00 -0530 -0530")]
    [InlineData("2026-02-30T10:00:00Z", null)]
    [InlineData("2026-03-01T10:00:00.Z", null)]
    [InlineData("2026-03-01T10:00:00.123456", null)]
    [InlineData("", null)]
    public void Times_are_written_as_go_does(string sent, string? written) =>
        Assert.Equal(written, PayloadText.ToGoTime(sent));

    [Fact]
    public void A_damaged_request_is_refused_or_makes_whole_lines()
    {
        string[] pieces = ["\\ud83d", "\\", "\"", "null", "[", "{", "}", ":", ",", "1e999", "\\u12", "\"traces\":{},"];
        var taken = 0;
        Fuzz.Run(3000, random =>
        {
            var body = random.Next(2) == 0 ? Fuzz.Damage(random, Encoding.UTF8.GetBytes(Everything))
                : Encoding.UTF8.GetBytes(Fuzz.Damage(random, Everything, pieces));
            try
            {
                foreach (var item in FaroPayload.Read(body).Items)
                {
                    Assert.DoesNotContain('\n', FaroLine.ToLogfmt(item.Fields));
                    JsonDocument.Parse(FaroLine.ToJson(item.Fields)).Dispose();
                }

                taken++;
            }
            catch (PushException refused)
            {
                Assert.Contains("must be", refused.Message);
            }
        });
        Assert.InRange(taken, 100, 2900);
    }

    private static FaroFields FieldsOf(string json) => FaroPayload.Read(Encoding.UTF8.GetBytes(json)).Items[0].Fields;
}
