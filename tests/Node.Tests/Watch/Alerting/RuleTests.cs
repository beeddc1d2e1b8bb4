using System.Text;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Filters;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class RuleTests
{
    private static readonly RuleScope Scope = new([], "", KeepsExample: true);
    private static readonly string Shipped = File.ReadAllText(Path.Combine(Repository.Root, "deploy/loki/rules.yaml"));

    [Theory]
    [InlineData("{{ $labels.app }} {{ .Labels.app | toUpper }} [{{ $labels.none }}]", "shop SHOP []")]
    [InlineData("{{ $value }} {{ printf \"%.0f\" .Value }} {{ $value | humanize }}", "4000.25 4000 4k")]
    [InlineData("{{ humanize1024 $value }} {{ humanizeDuration $value }} {{ humanize 0.02 }}", "3.906ki 1h 6m 40s 20m")]
    [InlineData("{{ humanizePercentage 0.125 }} {{ stripPort \"a:80\" }} {{ $externalURL }}", "12.5% a url")]
    [InlineData("{{ range $name, $_ := $labels }}{{ reReplaceAll \"p+\" \"x\" $name }}{{ end }}", "ax")]
    [InlineData("[{{ env \"PATH\" }}]", "[]")]
    [InlineData("[{{ with $labels }}{{ .pod }}{{ end }}{{ index $labels \"a\" }}] {{ $labels }}", "[] map[app:shop]")]
    [InlineData("{{ now | humanizeTimestamp }} {{ printf \"%v ago\" now }}", "1970-01-01 00:00:00 +0000 UTC 0 ago")]
    [InlineData("{{ now | date \"2006\" }}", "1970")]
    [InlineData("{{ now.Year }}", "1970")]
    [InlineData("{{ stripDomain \"a.b.c:80\" }} {{ stripDomain \"10.0.0.1:80\" }}", "a:80 10.0.0.1:80")]
    [InlineData("{{ parseDuration \"1d2h\" }} {{ toDuration 5400 }} {{ (args 1 \"b\").arg1 }}", "93600 1h30m0s b")]
    [InlineData("{{ graphLink \"a b\" }}{{ pathPrefix }}", "/graph?g0.expr=a+b&g0.tab=0")]
    public void Templates_have_the_variables_and_functions_of_Prometheus(string text, string expected) => Assert.Equal(
        expected, AlertTemplate.Compile(text, out var error)?.Expand(
            new(new Dictionary<string, string> { ["app"] = "shop" }, 4000.25, "url"), 0) ?? error);

    [Theory]
    [InlineData("https://hooks.slack.com/services/a", null, "Slack")]
    [InlineData("https://discord.com/api/webhooks/1/a", null, "Discord")]
    [InlineData("https://ntfy.sh/a", null, "Ntfy")]
    [InlineData("https://ntfy.example/a", "ntfy", "Ntfy")]
    [InlineData("https://ntfy.example/a", null, "alert.receiver_invalid")]
    public void The_type_of_a_receiver_follows_from_its_address(string url, string? type, string expected)
    {
        var settings = new AlertSettings(
            null, name => name == "WEIR_NOTIFY_URL" ? url : name == "WEIR_NOTIFY_TYPE" ? type : null, null);

        Assert.Equal(
            expected, $"{settings.Receivers.SingleOrDefault()?.TypeId}{settings.Faults.SingleOrDefault()?.Code}");
    }

    [Theory]
    [InlineData("alerting {\n receiver {\n match = {a = \"b\"}\n url = \"https://ntfy.sh/walrus\"\n }\n}")]
    [InlineData("alerting { receiver { ulr = \"https://ntfy.sh/walrus\" } }")]
    [InlineData("alerting {\n receiver {\n body = `{\n \"id\": \"walrus\"\n }`\n }\n}")]
    public void The_shown_configuration_hides_the_URL_of_a_receiver_and_no_other(string block)
    {
        const string Other = "\nloki.write \"a\" {\n endpoint {\n url = \"http://loki/push\"\n }\n}";

        var shown = RedactedText.Of(new SourceFile("main.alloy", block + Other));

        Assert.DoesNotMatch("walrus", shown);
        Assert.Matches("http://loki/push", shown);
    }

    [Theory]
    [InlineData("host=`outer` | host_extracted=`inner`", true)]
    [InlineData("host=`inner`", false)]
    [InlineData("peer=`inner` | peer_extracted=``", true)]
    public void Metadata_with_the_name_of_a_label_gets_a_suffix(string stages, bool matches)
    {
        var labels = new LabelSets();
        byte[] metadata =
            [.. PushRequestWriter.MetadataOf("host", "inner"), .. PushRequestWriter.MetadataOf("peer", "inner")];

        var matcher = new FilterMatcher(LogFilter.Parse("{} | " + stages));

        Assert.Equal(matches, matcher.IsMatch(labels.With(labels.Empty, "host", "outer"), metadata, "a"u8));
    }

    [Fact]
    public void A_new_threshold_keeps_the_counter_and_its_counts()
    {
        const string Volume = """sum(bytes_over_time({team="a"} |= "x" [1d]))""";
        var (low, high) = (new RuleExpression($"{Volume} > 1", Scope), new RuleExpression($"2 < {Volume}", Scope));

        Assert.Equal(low.Counters[0].Id, high.Counters[0].Id);
        Assert.Equal(("{team=\"a\"} |= \"x\"", false), (high.SearchFilter, high.DetectsAbsence));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_damaged_rule_file_gives_errors_and_no_exception() => Fuzz.Run(300, random =>
    {
        string[] pieces = ["(", ")", "{{", "[", "- ", ": ", "\n", "*a", " offset -1m", "rate(", "| unwrap a", "for: x"];
        var file = new RuleFile(new SourceFile("rules", Fuzz.Damage(random, Shipped, pieces)), Scope);

        Assert.True(file.Rules.Count + file.Errors.Count > 0);
    });

    [Fact]
    [Trait("Kind", "Slow")]
    public void The_keyword_index_never_changes_which_lines_match()
    {
        string[] filters =
        [
            "fail", "error|disk", "-error", "err*disk", "\"disk full\"", "msg=error", "app=shop", "{} |= `fail`",
            "{} |= `error` or `a`", "{} != `error`", "{} |~ `(?i)disk|(fail)+ed`", "{} |~ `(error)?full`",
            "{} |~ `[dD]is[kx]`", "{} | logfmt | msg=`error`", "{} | logfmt | msg=~`fail|`", "{} | logfmt | app=`shop`",
            "{} | label_format msg=`made` | msg=`made`",
        ];
        string[] pieces =
        [
            " ", " ", "a", "é", "fail", "FAILed", "error", "disk", "disx", "dis\u212a", " full", " msg=error ",
            " msg=\"\\u0065rror\" ", "er\e[0mror",
        ];
        var (counting, labels) = (new LineCounting(new ManualTime()), new LabelSets());
        var stream = labels.With(labels.Empty, "app", "shop");
        Assert.True(counting.Install(new()
        {
            Specs = { filters.Select(text => new CounterSpec { Id = text, Text = text, WindowMs = 1 }) },
        }));
        var matchers = filters.ToDictionary(text => text, text => new FilterMatcher(LogFilter.Parse(text)));

        Fuzz.Run(3000, random =>
        {
            var line = Encoding.UTF8.GetBytes(Fuzz.Text(random, pieces, 5));
            using var batch = new LogBatch();
            batch.Add(0, stream, line, 0);
            counting.Count(batch, "", [0], [""]);

            Assert.Equal(
                filters.Where(text => matchers[text].IsMatch(stream, [], line)).Order(),
                counting.TakeReport().Series.Where(one => one.Lines is [1]).Select(one => one.Counter).Order());
        });
    }
}
