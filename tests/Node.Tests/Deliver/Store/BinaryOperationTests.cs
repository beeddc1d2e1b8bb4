using Weir.Node.Deliver.Store;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class BinaryOperationTests
{
    private const string Pods = "app=a,pod=x 2 4; app=a,pod=y 6 NaN; app=b,pod=z 1 1";
    private const string Teams = "app=a,team=t 2 2";

    [Theory]
    [InlineData(Pods, "/", Teams, "")]
    [InlineData("app=a,pod=x 2 4", "/ on (app)", Teams, "app=a 1 2")]
    [InlineData("app=a,pod=x 2 4", "> bool IGNORING (pod, team)", Teams, "app=a 0 1")]
    [InlineData(Pods, "/ on (app) group_left", Teams, "app=a,pod=x 1 2; app=a,pod=y 3 NaN")]
    [InlineData(Teams, "< on (app) group_right (team)", Pods, "app=a,pod=x,team=t NaN 2; app=a,pod=y,team=t 2 NaN")]
    [InlineData(Pods, "and on (app)", "app=a 1 NaN", "app=a,pod=x 2 NaN; app=a,pod=y 6 NaN")]
    [InlineData(Pods, "unless on (app)", Teams, "app=b,pod=z 1 1")]
    [InlineData(Teams, "or on (app)", Pods, "app=a,team=t 2 2; app=b,pod=z 1 1")]
    [InlineData("app=a 1 NaN", "or", "app=a 2 2", "app=a 1 2")]
    [InlineData("app=a 1 1", "^", "app=a 2 NaN", "app=a 1 NaN")]
    [InlineData("app=a 1 1", "+ on () group_left (v)", "v=1 1 NaN; v=2 NaN 2", "app=a,v=1 2 NaN; app=a,v=2 NaN 3")]
    public void Series_are_matched_at_each_step(string left, string operation, string right, string expected) =>
        Assert.Equal(Parse(expected).Select(Format), Apply(left, operation, right).Select(Format));

    [Theory]
    [InlineData(Pods, "> on (app)", Teams, "must be explicit")]
    [InlineData(Teams, "/ on (app) group_left", Pods, "unique on the right side")]
    [InlineData(Pods, "/ on (app) group_left (pod)", Teams, "must ensure unique matches")]
    public void An_ambiguous_match_is_an_error(string left, string operation, string right, string rule) =>
        Assert.Matches(
            $"app=\"a\".*{rule}", Assert.Throws<StoreLimitException>(() => Apply(left, operation, right)).Message);

    [Fact]
    public async Task Arithmetic_on_numbers_gives_a_scalar()
    {
        await using var server = await StoreServer.StartAsync();

        var data = await server.DataAsync("/loki/api/v1/query", ("query", "1 + 2 * 3"));

        Assert.Equal("""{"resultType":"scalar","result":[1704164645,"7"],"stats":{}}""", data);
    }

    private static List<StoreSeries> Apply(string left, string operation, string right) =>
        new BinaryOperation((BinaryQuery)LogQlParser.Parse($"vector(0) {operation} vector(0)"), steps: 2, _ => { })
            .Apply(Parse(left), Parse(right));

    private static List<StoreSeries> Parse(string text) =>
    [
        .. text.Split("; ", StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split(' ')).Select(words =>
            new StoreSeries(
                words[0].Split(',').Select(label => label.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]),
                Array.ConvertAll(words[1..], double.Parse))),
    ];

    private static string Format(StoreSeries series) =>
        $"{StoreSeries.KeyOf(series.Labels)} {string.Join(' ', series.Values)}";
}
