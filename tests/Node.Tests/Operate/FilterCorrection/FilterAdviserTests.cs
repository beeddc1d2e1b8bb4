using System.Text;
using Weir.Node.Operate.FilterCorrection;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Operate.FilterCorrection;

public sealed class FilterAdviserTests
{
    [Theory]
    [InlineData("GET.*500", "", """{} |~ "(?i)GET.*500" """)]
    [InlineData("/GET.*500/ -health", "", """{} |~ "(?i)GET.*500" !~ "(?i)health" """)]
    [InlineData("GET.*500", "service=web", """ "GET" "500" """)]
    [InlineData(@"5\d\d", "service=web namespace=shop", """{pod=~"web-[^-]+", namespace="shop"} |~ "(?i)5\\d\\d" """)]
    [InlineData("level:error ^ERR", "", """{} |~ "(?i)^ERR" | detected_level=~"error" """)]
    [InlineData("user=a.*n", "", """user=~"a.*n" """)]
    [InlineData("|= `GET`", "", "{} |= `GET`")]
    [InlineData("{} |= `GET`", "service=app", """{service_name="app"} |= `GET`""")]
    [InlineData("{pod=`web-0`}", "namespace=shop", """{namespace="shop", pod=`web-0`}""")]
    [InlineData("level:error", "service=web", "level=error")]
    [InlineData("user:ann -level:info took:>5", "", "user=ann -level=info took>5")]
    [InlineData("(get or post) and web-0", "", "get|post pod=web-0")]
    [InlineData("service:web OR service:x NOT y", "", "service=web|x -y")]
    [InlineData("level:(error OR warn)", "", "level=error|warn")]
    [InlineData("level: error took >= 5", "", "level=error took>=5")]
    [InlineData("took:[5 TO 9]", "", "took>=5 took<=9")]
    [InlineData("service=webb GET", "", "service=web GET")]
    [InlineData("service=Web", "", "service=web")]
    [InlineData("service=shop/wbe", "", "service=shop/web")]
    [InlineData("service=web-0", "", "service=shop/web")]
    [InlineData("service=shop", "", "service=shop/*")]
    [InlineData("service=shpo", "", "service=shop/*")]
    [InlineData("project=shop", "", "service=shop/*")]
    [InlineData("shop 500", "", "service=shop/* 500")]
    [InlineData("50[02]", "", """{} |~ "(?i)50[02]" """)]
    public async Task The_corrected_filter_finds_the_line(string typed, string within, string expected)
    {
        var advice = await AdviseAsync(typed, within);

        var corrected = string.Join(' ', advice!.Terms);
        Assert.Equal(expected.Trim(), corrected);
        Assert.NotNull(await new OneLine().FindLineAsync(advice.IsQuery ? corrected : $"{within} {corrected}"));
    }

    [Theory]
    [InlineData("""{"msg":"done","pod":235}""", "pod=235", "")]
    [InlineData("""{"msg":"done","pod":"a b"}""", "done pod=\"a b\" namespace=shop", "")]
    [InlineData("""{"service":"billing"}""", "service=billing", "")]
    [InlineData("msg=done pod=235", "pod=23*", "service=app")]
    [InlineData("msg=done pod=235", "pod>200", "")]
    [InlineData("msg=done pod=235", "pod!=web-0", "")]
    [InlineData("msg=done pod=235", "-pod=web*", "")]
    public async Task A_field_that_a_label_hides_gets_a_query_that_finds_it(string line, string typed, string within)
    {
        var evidence = new OneLine(line);

        var advice = await new FilterAdviser(evidence) { FoundNothing = true, Within = within }.AdviseAsync(typed);

        Assert.Null(await evidence.FindLineAsync(typed));
        Assert.Equal(FilterAdvice.HiddenField, advice!.Code);
        Assert.NotNull(await evidence.FindLineAsync(Assert.Single(advice.Terms)));
    }

    [Theory]
    [InlineData("pod!=db1")]
    [InlineData("-pod=db1 done")]
    [InlineData("pod!=db1* namespace=shop")]
    [InlineData("pod!~db1.*")]
    public async Task An_exclusion_that_a_label_defeats_gets_a_query_that_excludes_the_field(string typed)
    {
        var excluded = new OneLine("""{"msg":"done","pod":"db1"}""");

        var advice = await new FilterAdviser(excluded).AdviseAsync(typed);

        Assert.NotNull(await excluded.FindLineAsync(typed));
        Assert.Equal(FilterAdvice.HiddenField, advice!.Code);
        var query = Assert.Single(advice.Terms);
        Assert.Null(await excluded.FindLineAsync(query));
        Assert.NotNull(await new OneLine("""{"msg":"done","pod":"db2"}""").FindLineAsync(query));
        Assert.NotNull(await new OneLine("done, in plain text").FindLineAsync(query));
    }

    [Theory]
    [InlineData("pod=db2", "pod!=db1", false)]
    [InlineData("pod=web-0", "pod!=web-0", false)]
    [InlineData("task=7", "task!=7", false)]
    [InlineData("task=7", "pod!=web-0", true)]
    [InlineData("pod=db2", "pod!=db1 task=7", true)]
    public async Task An_exclusion_that_works_gets_no_advice(string line, string typed, bool foundNothing) =>
        Assert.Null(await new FilterAdviser(new OneLine(line)) { FoundNothing = foundNothing }.AdviseAsync(typed));

    [Theory]
    [InlineData("pod=23")]
    [InlineData("pod>300")]
    [InlineData("pod=235 failed")]
    [InlineData("task=7 failed")]
    [InlineData("container>1")]
    public async Task A_hidden_field_that_does_not_match_either_gets_no_advice(string typed)
    {
        var adviser = new FilterAdviser(new OneLine("pod=235 task=7 container=x")) { FoundNothing = true };

        Assert.Null(await adviser.AdviseAsync(typed));
    }

    [Theory]
    [InlineData("a=1 OR b=2", FilterAdvice.Operator)]
    [InlineData("user=ann ^ERR", FilterAdvice.RegularExpression)]
    [InlineData("(GET.*", FilterAdvice.RegularExpression)]
    public async Task A_mistake_without_an_equivalent_is_only_explained(string typed, string code)
    {
        var advice = await AdviseAsync(typed, "");

        Assert.Equal(code, advice!.Code);
        Assert.Empty(advice.Terms);
    }

    [Theory]
    [InlineData(@"not found [error] $HOME C:\data fail* a|b /api/ http://web:80 12:30 level:loud", "", true)]
    [InlineData("user=~\"a.*\"", "", true)]
    [InlineData("{} |~ `a.*b`", "", true)]
    [InlineData("{\"id\":7", "service=web", true)]
    [InlineData(@"sshd[12] `a = b` `a\|b` user=~a\|b error: failed", "", true)]
    [InlineData("web", "service=db", true)]
    [InlineData("service=web absent", "", true)]
    [InlineData("service=app absent", "", true)] // not listed, but it has lines
    [InlineData("service=inventory", "", true)]
    [InlineData("service=webb", "service=db", true)]
    [InlineData("file or directory a.*b web", "", false)]
    public async Task A_filter_that_may_be_meant_gets_no_advice(string typed, string within, bool foundNothing) =>
        Assert.Null(await AdviseAsync(typed, within, foundNothing));

    [Fact]
    public async Task An_alternative_of_grep_is_corrected_although_it_finds_lines() =>
        Assert.Equal(["post|get"], (await AdviseAsync(@"post\|get", "", foundNothing: false))!.Terms);

    [Fact]
    public async Task Any_text_gets_a_valid_correction_or_none()
    {
        var pieces = " , , ,{,},|,=,~,!,-,:,>,\",`,\\,/,(,),.*,^,\n,#, OR ,NOT ,web,level,service,error".Split(',');
        for (var seed = 0; seed < 3000; seed++)
        {
            var typed = string.Concat(new Random(seed).GetItems(pieces, seed % 9));

            var advice = await AdviseAsync(typed, seed % 2 == 0 ? "" : "service=web");

            Assert.True(FilterTerms.TryParse(string.Join(' ', advice?.Terms ?? [])) is not null, $"seed {seed}");
        }
    }

    private static Task<FilterAdvice?> AdviseAsync(string typed, string within, bool foundNothing = true) =>
        new FilterAdviser(new OneLine()) { FoundNothing = foundNothing, Within = within }.AdviseAsync(typed);

    private sealed class OneLine(string line = "ERROR GET /cart 500 user=ann took=7") : IFilterEvidence
    {
        private static readonly Dictionary<string, string> Labels =
            new() { ["namespace"] = "shop", ["pod"] = "web-0", ["container"] = "app" };

        private static readonly LabelSet Stream = new LabelSets().Of(Labels);

        public Task<IReadOnlyList<KnownService>> ListServicesAsync() =>
            Task.FromResult<IReadOnlyList<KnownService>>([new("web", ["web-0"], "shop"), new("apps", [])]);

        public Task<IReadOnlyList<KnownLabel>> ListLabelsAsync() =>
            Task.FromResult<IReadOnlyList<KnownLabel>>([new("pod", "web-0")]);

        public Task<bool> HasNodeAsync(string name) => Task.FromResult(false);

        public Task<MatchingLine?> FindLineAsync(string filter)
        {
            var parsed = FilterTerms.TryParse(filter);
            var isMatch = parsed?.Selects(Stream) == true
                && new FilterMatcher(parsed).IsMatch(Stream, [], Encoding.UTF8.GetBytes(line));
            return Task.FromResult(isMatch ? new MatchingLine("app", Labels) : null);
        }
    }
}
