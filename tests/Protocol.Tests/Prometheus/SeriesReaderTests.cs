using System.Text;
using Weir.Protocol.Prometheus;

namespace Weir.Protocol.Tests.Prometheus;

public sealed class SeriesReaderTests
{
    [Theory]
    [InlineData("up", "__name__=up")]
    [InlineData("jobs{a=\"1\" b=\"2\"c=\"3\"}", "__name__=jobs a=1 b=2 c=3")]
    [InlineData("up{}", "__name__=up")]
    [InlineData("up { a = \"b\" , c=\"d\", }", "__name__=up a=b c=d")]
    [InlineData("""up{a="x\\y\"z\n\t"}""", "__name__=up a=x\\y\"z\n\\t")]
    [InlineData("""{"my.name","x.y"="b","z"="c"}""", "__name__=my.name x.y=b z=c")]
    [InlineData("""{a="b"}""", "a=b")]
    public void Names_and_values_are_read_in_both_notations(string series, string expected)
    {
        var (labels, problem) = Read(series);

        Assert.Equal((expected, ""), (labels, problem));
    }

    [Theory]
    [InlineData("up down", "text follows the name")]
    [InlineData("up{a}", "a label has no value")]
    [InlineData("up{=\"b\"}", "a label has no name")]
    [InlineData("up{a=b}", "a label's value is not in quotes")]
    [InlineData("up{a=\"b}", "a quote is not closed")]
    [InlineData("up{a=\"b\"", "a label has no name")]
    [InlineData("up{a=\"b\",,c=\"d\"}", "a label has no name")]
    [InlineData("{\"up\" a=\"b\"}", "a label has no value")]
    [InlineData("up{a\\n=\"b\"}", "a label has no value")]
    [InlineData("up\u0001{a=\"b\"}", "text follows the name")]
    [InlineData("up{a=\"b\"} x", "text follows the labels")]
    public void What_is_malformed_is_named(string series, string problem) =>
        Assert.Equal(problem, Read(series).Problem);

    private static (string Labels, string Problem) Read(string series)
    {
        var reader = new SeriesReader(Encoding.UTF8.GetBytes(series));
        var labels = new List<string>();
        while (reader.TryRead())
        {
            var plain = new byte[reader.Value.Length];
            var length = SeriesReader.Unescape(reader.Value, plain);
            labels.Add($"{Encoding.UTF8.GetString(reader.Name)}={Encoding.UTF8.GetString(plain, 0, length)}");
        }

        return (string.Join(' ', labels), reader.Problem);
    }
}
