using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Support;
using static Weir.Node.Tests.Collect.Sources.FileLog.FileLogRig;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>The operators of <c>otelcol.receiver.filelog</c> that work on records, and what it refuses.</summary>
public sealed class OperatorTests
{
    private const string Json = "{ type = 'json_parser', parse_to = 'body' }, ";
    private const string Time = "{ type = 'time_parser', parse_from = 'body', ";
    private const string Severity = "{ type = 'severity_parser', parse_from = 'body', ";
    private const string Trace = "0102030405060708090a0b0c0d0e0f10";

    [Theory]
    [InlineData(
        "{ type = 'regex_parser', regex = '(?P<a>ä+)(?P<b>x)?(.)', cache = { size = 1 } }", "ää!", "a=ää b= <ää!>")]
    [InlineData("{ type = 'regex_parser', regex = ' (?P<m>.*)', body = 'attributes.m' }", "a b", "m=b <b>")]
    [InlineData("{ type = 'json_parser' }", "{'n':1,'l':['a']}", "l=a n=double:1 <{'n':1,'l':['a']}>")]
    [InlineData("{ type = 'json_parser', parse_to = 'body', parse_ints = true }", "{'n':1,'f':1.5}",
        "<(f=double:1.5 n=int:1)>")]
    [InlineData(
        Json + "{ type = 'json_parser', parse_from = 'body.j', parse_to = 'resource' }", @"{'j':'{\'a\':\'b\'}'}",
        "[a=b] <(j={'a':'b'})>")]
    [InlineData("{ type = 'json_parser', parse_to = 'body', severity = { parse_from = 'body.l' }, "
        + "timestamp = { parse_from = 'body.t', layout_type = 'epoch', layout = 's' } }", "{'t':86400.5,'l':'Warning'}",
        "<(l=Warning t=double:86400.5)> 1970-01-02 00:00:00.5 Warning:13")]
    [InlineData(Time + "layout = '%Y-%m-%dT%H:%M:%S.%fZ' }", "2024-04-13T07:59:37.25Z",
        "<2024-04-13T07:59:37.25Z> 2024-04-13 07:59:37.25")]
    [InlineData(Time + "layout_type = 'gotime', layout = '02.01.2006 15:04', location = 'Europe/Berlin' }",
        "13.04.2024 09:00", "<13.04.2024 09:00> 2024-04-13 07:00:00")]
    [InlineData(Time + "layout_type = 'epoch', layout = 'ms' }", "1500", "<1500> 1970-01-01 00:00:01.5")]
    [InlineData(Severity + "overwrite_text = true }", "err2", "<err2> ERROR2:18")]
    [InlineData(Severity + "preset = 'none' }", "info", "<info> info:0")]
    [InlineData(Severity + "preset = 'otel' }", "9", "<9> 9:9")]
    [InlineData(Severity + "mapping = { fatal = ['oops', 7] } }", "OOPS", "<OOPS> OOPS:21")]
    [InlineData(Severity + "mapping = { error = '5xx', warn = { min = 400, max = 499 } } }", "503", "<503> 503:17")]
    [InlineData(Severity + "mapping = { error = '5xx', warn = { min = 400, max = 499 } } }", "404", "<404> 404:13")]
    [InlineData(Json + "{ type = 'trace_parser', span_id = { parse_from = 'body.s' } }, "
        + "{ type = 'remove', field = 'body' }", $"{{'trace_id':'{Trace}','s':'0102030405060708','trace_flags':'01'}}",
        $"<nil> {Trace} 0102030405060708 flags:1")]
    [InlineData(
        "{ type = 'add', field = `resource['a.b'].c`, value = 1 }, { type = 'noop' }", "x", "[a.b=(c=int:1)] <x>")]
    [InlineData(Json + "{ type = 'move', from = 'body.a.b', to = 'attributes.c' }", "{'a':{'b':'x'}}", "c=x <(a=())>")]
    [InlineData(Json + "{ type = 'move', from = 'body.m', to = 'body' }", "{'m':'x','n':1}", "<x>")]
    [InlineData(Json + "{ type = 'copy', from = 'body.a', to = 'attributes.c', output = 'r' }, "
        + "{ id = 'r', type = 'remove', field = 'body.a.b' }", "{'a':{'b':'x'}}", "c=(b=x) <(a=())>")]
    [InlineData("{ type = 'json_parser' }, { type = 'remove', field = 'attributes' }", "{'a':1}", "<{'a':1}>")]
    [Trait("Kind", "Slow")]
    public async Task An_operator_changes_the_record(string operators, string line, string expected)
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", line.Replace('\'', '"') + "\n");

        await rig.StartAsync(Plain + $"operators = [{operators}]");

        await rig.UntilAsync(1);
        Assert.Equal([expected.Replace('\'', '"')], rig.Described);
        Assert.Equal(0, rig.Graph.Metrics.Sum("weir_receiver_filelog_errors_total"));
    }

    [Theory]
    [InlineData("send", "<secret>|<secret>|[r=1] <()>|[r=2] <()>", 1)]
    [InlineData("send_quiet", "<secret>|<secret>|[r=1] <()>|[r=2] <()>", 0)]
    [InlineData("drop", "[r=1] <()>|[r=2] <()>", 1)]
    [InlineData("drop_quiet", "[r=1] <()>|[r=2] <()>", 0)]
    public async Task A_record_that_does_not_fit_is_counted_and_not_quoted(string onError, string expected, int logged)
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", "secret\nsecret\n{\"r\":\"1\"}\n{\"r\":\"2\"}\n");

        await rig.StartAsync(Plain + $$"""
            operators = [
              { type = 'json_parser', id = 'mine', parse_to = 'body', on_error = '{{onError}}' },
              { type = 'move', from = 'body.r', to = 'resource.r', on_error = 'send_quiet' },
            ]
            """);

        await rig.UntilAsync(2);
        Assert.Equal(expected.Split('|'), rig.Described);
        Assert.Contains("operator=\"mine\"} 2", rig.Graph.Metrics.Render(), StringComparison.Ordinal);
        Assert.Equal(logged, rig.Graph.Log.Lines.Count(line =>
            line.Contains("operator=mine error=the text is not a JSON")));
        Assert.DoesNotContain(rig.Graph.Log.Lines, line => line.Contains("secret"));
    }

    [Fact]
    public async Task Local_times_that_occur_twice_keep_the_order_of_their_file()
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", "27.10.2024 01:59\n27.10.2024 02:50\n27.10.2024 02:10\n");

        await rig.StartAsync(Plain + "operators = [" + Time
            + "layout_type = 'gotime', layout = '02.01.2006 15:04', location = 'Europe/Berlin' }]");

        await rig.UntilAsync(3);
        Assert.Equal(["23:59:00", "00:50:00", "01:10:00"], rig.Described.Select(record => record.Split(' ')[^1]));
    }

    [Fact]
    public async Task A_value_that_is_too_deep_for_OTLP_goes_as_JSON()
    {
        await using var rig = new FileLogRig();
        var keys = string.Concat(Enumerable.Repeat(".a", 40));
        rig.Write("a.log", "x\n");

        await rig.StartAsync(Plain + $"operators = [{{ type = 'move', from = 'body', to = 'body{keys}' }}]");

        await rig.UntilAsync(1);
        Assert.StartsWith("{\"a\":{\"a\":", rig.Bodies[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("operators = [{ type = 'recombine', combine_field = 'body', is_first_entry = 'len(body) > 1' }]",
        "operator 1 (recombine): is_first_entry: expected a field, found len", "matches")]
    [InlineData("operators = [{ type = 'filter', expr = 'true' }]", "not supported", "otelcol.processor.filter")]
    [InlineData("operators = [{ type = 'json_parse' }]", "not supported", "did you mean \"json_parser\"")]
    [InlineData("operators = [{ type = 'noop', if = 'true' }]", "\"if\" expressions", "\"where\"")]
    [InlineData("operators = [{ type = 'add', field = 'body', value = 'EXPR(1)' }]", "EXPR", "OTTL")]
    [InlineData("resource = { a = 'EXPR(1)' }", "EXPR", "sys.env")]
    [InlineData("operators = [{ type = 'noop' }, { type = 'container' }]", "must be the first", "front")]
    [InlineData("operators = [{ type = 'noop', output = 'x' }, { type = 'noop' }]", "output \"x\"", "order")]
    [InlineData("operators = [{ type = 'json_parser', parse_too = 'body' }]", "\"parse_too\"", "\"parse_to\"")]
    [InlineData("operators = [{ type = 'json_parser', timestamp = { parse_from = 't' } }]",
        "timestamp: parse_from is not a field", "attributes.name")]
    [InlineData("operators = [{ type = 'regex_parser', regex = '(a)' }]", "no named group", "?P<name>")]
    [InlineData("operators = [" + Time + "layout = '%Y', location = 'Mars' }]", "\"Mars\"", "IANA")]
    [InlineData("operators = [" + Severity + "mapping = { bad = 1 } }]", "is not a severity", "fatal")]
    [InlineData("operators = [{ type = 'container' }]; multiline { line_end_pattern = 'a' }", "multiline", "remove")]
    [InlineData("multiline { }", "exactly one of", "")]
    [InlineData("exclude = ['[']", "exclude: ", "")]
    [InlineData("encoding = 'nop'", "\"nop\"", "utf-8")]
    [InlineData("compression = 'auto'", "\"auto\"", "separate receiver")]
    [InlineData("compression = 'gzip'", "from its end", "beginning")]
    [InlineData("delete_after_read = true", "deleting files is not supported", "logrotate")]
    [InlineData("include_file_record_number = true", "record numbers are not supported", "remove")]
    [InlineData("header { pattern = 'a' }", "file header", "remove")]
    [InlineData("ordering_criteria { sort_by { sort_type = 'mtime' } }", "all matching files", "exclude")]
    [InlineData("storage = otelcol.storage.file.s.handler; operators = [{ type = 'router' }]", "not supported", "OTTL")]
    public void What_Weir_lacks_is_refused_at_load_with_the_remedy(string arguments, string cause, string remedy) =>
        AssertFound(arguments, DiagnosticSeverity.Error, cause, remedy);

    [Theory]
    [InlineData("acquire_fs_lock = true", "does not lock files")]
    [InlineData("max_concurrent_files = 10", "stays open")]
    [InlineData(@"multiline { line_end_pattern = `\n\n` }", "against single lines")]
    public void What_has_no_effect_is_warned_of_at_load(string arguments, string cause) =>
        AssertFound(arguments, DiagnosticSeverity.Warning, cause, "");

    [Fact]
    public void Any_text_is_a_field_that_keeps_a_value_or_is_refused() => Fuzz.Run(3000, random =>
    {
        var text = "body" + Fuzz.Text(random, [".", "a", "[", "]", "'", "\"", "['b.c']", ".d"], 6);
        if (RecordField.Parse(text) is not { } field) return;
        var record = new FileRecord { Attributes = [], Resource = [] };

        field.Set(record, "x");

        Assert.True(field.TryRemove(record, out var value));
        Assert.Equal("x", value);
    });

    private static void AssertFound(string arguments, DiagnosticSeverity severity, string cause, string remedy)
    {
        var read = TelemetryText.Read(
            "otelcol.storage.file 's' { }; otelcol.receiver.filelog 't' "
            + $"{{ include = ['/a']; {arguments}; output {{ }} }}");

        var found = Assert.Single(read.Findings, one => one.Severity == severity && one.Message.Contains(cause));
        Assert.Contains(remedy, found.Hint ?? "", StringComparison.Ordinal);
    }
}
