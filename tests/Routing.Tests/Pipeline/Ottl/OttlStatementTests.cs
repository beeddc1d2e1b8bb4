using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlStatementTests
{
    private static readonly string[] Pieces =
    [
        "set(", "attributes", "[\"a\"]", ",", ")", " where ", " and ", "not ", "==", "nil", "1.5", "\"", "(", "[", "{",
        "Concat", "body", "replace_pattern(", "-", "0x1", "resource.", "*", "IsMatch(",
        "\\", "\\u", "\\1", ".", "}", ":", "target=", "cache", "Time(", "SHA1", "1e",
    ];

    [Theory]
    [InlineData("""set(attributes["b"], "x")""", """{"a":"1","b":"x"}""")]
    [InlineData("""set(attributes["a"], nil)""", """{"a":"1"}""")]
    [InlineData("""set(attributes["b"], attributes["missing"])""", """{"a":"1"}""")]
    [InlineData("""set(attributes["b"], 1 + 2 * 3)""", """{"a":"1","b":7}""")]
    [InlineData("""set(attributes["b"], 7 / 2)""", """{"a":"1","b":3}""")]
    [InlineData("""set(attributes["b"], -0.5)""", """{"a":"1","b":-0.5}""")]
    [InlineData("""set(attributes["b"], true) where attributes["b"] == nil""", """{"a":"1","b":true}""")]
    [InlineData("""set(attributes["b"], true) where attributes["a"] == nil""", """{"a":"1"}""")]
    [InlineData("""set(attributes["b"], resource.attributes["host"])""", """{"a":"1","b":"h1"}""")]
    [InlineData("""set(attributes["b"]["c"], "x")""", """{"a":"1","b":{"c":"x"}}""")]
    [InlineData("""set(attributes["b"], Concat([attributes["a"], 2, "c"], "-"))""", """{"a":"1","b":"1-2-c"}""")]
    [InlineData("""set(attributes["b"], ConvertCase("HTTPStatus code", "snake"))""",
        """{"a":"1","b":"http_status_code"}""")]
    [InlineData("""set(attributes["b"], Int("12"))""", """{"a":"1","b":12}""")]
    [InlineData("""set(attributes["b"], Int(2.9))""", """{"a":"1","b":2}""")]
    [InlineData("""set(attributes["b"], Double("1.5"))""", """{"a":"1","b":1.5}""")]
    [InlineData("""set(attributes["b"], String(1.0))""", """{"a":"1","b":"1"}""")]
    [InlineData("""set(attributes["b"], Split("x,y", ",")[1])""", """{"a":"1","b":"y"}""")]
    [InlineData("""set(attributes["b"], Substring("hello", 1, 3))""", """{"a":"1","b":"ell"}""")]
    [InlineData("""set(attributes["b"], Len("größe"))""", """{"a":"1","b":7}""")]
    [InlineData("""set(attributes["b"], SHA256("a"))""",
        """{"a":"1","b":"ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"}""")]
    [InlineData("""set(attributes["b"], UnixSeconds(Time("2024-01-02", "%Y-%m-%d", "UTC")))""",
        """{"a":"1","b":1704153600}""")]
    [InlineData("""set(attributes["b"], severity_number) where severity_number >= SEVERITY_NUMBER_INFO""",
        """{"a":"1","b":9}""")]
    [InlineData("""set(attributes["b"], trace_id.string)""", """{"a":"1","b":"000102030405060708090a0b0c0d0e0f"}""")]
    [InlineData("""set(attributes["b"], Format("%03d/%s/%v", [7, attributes["a"], true]))""",
        """{"a":"1","b":"007/1/true"}""")]
    [InlineData("""set(attributes["b"], Decode("aGk", "base64-raw"))""", """{"a":"1","b":"hi"}""")]
    [InlineData("""set(attributes["b"], Decode("fn5-Pw", "base64-raw-url"))""", """{"a":"1","b":"~~~?"}""")]
    [InlineData("""set(attributes["b"], Decode(0xE4, "iso-8859-1"))""", """{"a":"1","b":"ä"}""")]
    [InlineData("""set(attributes["b"], Decode(0x80, "windows-1252"))""", """{"a":"1","b":"€"}""")]
    [InlineData("""set(attributes["b"], FormatTime(Time("2024-01-02", "%Y-%m-%d"), "%d.%m.%Y %R"))""",
        """{"a":"1","b":"02.01.2024 00:00"}""")]
    [InlineData("""set(attributes["b"], Month(Time("2024-01-02", "%F")) + Day(Time("2024-01-02", "%F")))""",
        """{"a":"1","b":3}""")]
    [InlineData("""merge_maps(attributes, ExtractGrokPatterns("GET 7", "%{WORD:verb} %{INT:n:int}", true), "upsert")""",
        """{"a":"1","verb":"GET","n":7}""")]
    [InlineData("""merge_maps(attributes, ExtractGrokPatterns("x7", "%{X:x}", true, ["X=x\\d"]), "upsert")""",
        """{"a":"1","x":"x7"}""")]
    [InlineData("""delete_key(attributes, "a")""", "{}")]
    [InlineData("""delete_matching_keys(attributes, "^[ab]$")""", "{}")]
    [InlineData("""keep_keys(attributes, ["b"])""", "{}")]
    [InlineData("""keep_keys(attributes, ["a"])""", """{"a":"1"}""")]
    [InlineData("""merge_maps(attributes, {"a": "2", "b": "2"}, "insert")""", """{"a":"1","b":"2"}""")]
    [InlineData("""merge_maps(attributes, {"a": "2", "b": "2"}, "update")""", """{"a":"2"}""")]
    [InlineData("""merge_maps(attributes, ParseJSON(body), "upsert")""", """{"a":"1","level":"warn","n":3}""")]
    [InlineData("""merge_maps(attributes, ParseKeyValue("x=1 y='a b'"), "upsert")""",
        """{"a":"1","x":"1","y":"a b"}""")]
    [InlineData("""merge_maps(attributes, ExtractPatterns("GET /x", "^(?P<verb>\\w+) "), "upsert")""",
        """{"a":"1","verb":"GET"}""")]
    [InlineData("""replace_pattern(attributes["a"], "(\\d)", "<$1>")""", """{"a":"<1>"}""")]
    [InlineData("""replace_all_patterns(attributes, "key", "a", "z")""", """{"z":"1"}""")]
    [InlineData("""replace_all_patterns(attributes, "value", "\d", "n")""", """{"a":"n"}""")]
    [InlineData("""replace_match(attributes["a"], "?", "<$1>")""", """{"a":"<$1>"}""")]
    [InlineData("""replace_match(attributes["a"], "[!0-9]*", "x")""", """{"a":"1"}""")]
    [InlineData("""replace_all_matches(attributes, "{1,two}", "x")""", """{"a":"x"}""")]
    [InlineData("""truncate_all(attributes, 0)""", """{"a":""}""")]
    [InlineData("""limit(attributes, 0, [])""", "{}")]
    [InlineData("""append(attributes["a"], "2")""", """{"a":["1","2"]}""")]
    public void A_statement_changes_attributes(string statement, string expected)
    {
        var request = Request();

        Run(request, statement);

        Assert.Equal(expected, OtlpValueJson.Write(OtlpValue.ReadMap(RecordOf(request), 6)));
    }

    [Theory]
    [InlineData("""IsMatch(body, "lev.l")""", true)]
    [InlineData("""IsMatch(attributes["missing"], ".*")""", false)]
    [InlineData("""body == "x" or attributes["a"] == "1" """, true)]
    [InlineData("""not (attributes["a"] == "1")""", false)]
    [InlineData("""attributes["a"] == 1""", false)]
    [InlineData("""attributes["a"] != 1""", true)]
    [InlineData("""severity_number < SEVERITY_NUMBER_WARN and severity_text == "INFO" """, true)]
    [InlineData("""log.severity_number == 9.0""", true)]
    [InlineData("""IsMap(ParseJSON(body)) and IsString(body)""", true)]
    [InlineData("""HasPrefix(body, "{")""", true)]
    [InlineData("""Len(UUID()) == 36 and UUID() != UUID()""", true)]
    [InlineData("""trace_id == 0x000102030405060708090A0B0C0D0E0F""", true)]
    [InlineData("""instrumentation_scope.name == "lib" """, true)]
    public void A_condition_holds_or_not(string condition, bool holds)
    {
        var parsed = OttlCondition.Parse(condition, OttlContext.Log);
        var found = new List<bool>();

        new OttlWalk(OtlpSignal.Logs).ForEach(
            Request(), OttlContext.Log, record => found.Add(parsed.Holds(record, out _)));

        Assert.Equal([holds], found);
    }

    [Theory]
    [InlineData("set(attributes[\"a\"])", "set requires value, at character 1")]
    [InlineData("sett(body, 1)", "the function sett is not supported (did you mean \"set\"?), at character 1")]
    [InlineData("set(body, Conkat([], \"\"))", "the function Conkat is not supported (did you mean \"Concat\"?)")]
    [InlineData("set(\"a\", 1)", "the target is not writable, at character 5")]
    [InlineData("set(span.name, 1)", "span cannot be reached from the context log, at character 5")]
    [InlineData("set(nothing, 1)", "nothing is not a supported field of log, at character 5")]
    [InlineData("replace_pattern(body, \"(\", \"\")", "invalid pattern")]
    [InlineData("replace_match(body, \"{a\", \"\")", "invalid pattern")]
    [InlineData("set(body, Decode(body, \"klingon\"))", "unsupported encoding, at character 24")]
    [InlineData("set(body, ExtractGrokPatterns(body, \"%{NO}\"))", "invalid pattern: there is no pattern NO")]
    [InlineData("set(body, \"x)", "unterminated string at character 11")]
    [InlineData("set(body, 1) when true", "unexpected trailing input, at character 14")]
    public void A_mistake_is_named_with_its_place(string statement, string message)
    {
        var fault = Assert.Throws<OttlException>(() => OttlStatement.Parse(statement, OttlContext.Log));

        Assert.StartsWith(message, fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Now_is_the_time_of_the_process()
    {
        var time = new ManualTime();
        var condition = OttlCondition.Parse(
            $"UnixSeconds(Now()) == {time.GetUtcNow().ToUnixTimeSeconds()}", OttlContext.Log);
        var found = new List<bool>();

        new OttlWalk(OtlpSignal.Logs, time).ForEach(
            Request(), OttlContext.Log, record => found.Add(condition.Holds(record, out _)));

        Assert.Equal([true], found);
    }

    [Fact]
    public void What_has_no_value_changes_nothing_and_says_why()
    {
        var request = Request();
        var faults = new List<string>();
        var statement = OttlStatement.Parse("""set(attributes["b"], ParseJSON("no"))""", OttlContext.Log);

        new OttlWalk(OtlpSignal.Logs).ForEach(request, OttlContext.Log, record => faults.Add(statement.Run(record)));

        Assert.Equal(["the text is not a JSON object or list"], faults);
        Assert.Single(OtlpValue.ReadMap(RecordOf(request), 6));
    }

    [Fact]
    public void A_damaged_statement_is_refused_or_runs_and_never_throws_anything_else()
    {
        Fuzz.Run(5000, random =>
        {
            var text = random.Next(2) == 0 ? Fuzz.Text(random, Pieces, 12)
                : Fuzz.Damage(random, """set(attributes["b"], Concat([body], "-")) where not (body == nil)""", Pieces);
            try
            {
                Run(Request(), text);
            }
            catch (OttlException)
            {
                // Refused.
            }
        });
    }

    private static OtlpMessage Request() => CollectingTelemetry.Batch(OtlpSignal.Logs, new LogsRequest
    {
        ResourceLogs =
        {
            new ResourceLogs
            {
                Resource = new Resource
                {
                    Attributes = { new KeyValue { Key = "host", Value = new AnyValue { StringValue = "h1" } } },
                },
                ScopeLogs =
                {
                    new ScopeLogs
                    {
                        Scope = new Scope { Name = "lib" },
                        LogRecords =
                        {
                            new LogRecord
                            {
                                Body = new AnyValue { StringValue = """{"level":"warn","n":3}""" },
                                SeverityNumber = 9,
                                SeverityText = "INFO",
                                TraceId = Google.Protobuf.ByteString.CopyFrom(
                                    0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15),
                                Attributes = { new KeyValue { Key = "a", Value = new AnyValue { StringValue = "1" } } },
                            },
                        },
                    },
                },
            },
        },
    }).Open();

    private static OtlpMessage RecordOf(OtlpMessage request) => request.Message(1)!.Message(2)!.Message(2)!;

    private static void Run(OtlpMessage request, string statement)
    {
        var parsed = OttlStatement.Parse(statement, OttlContext.Log);
        new OttlWalk(OtlpSignal.Logs).ForEach(request, OttlContext.Log, record => parsed.Run(record));
    }
}
