using System.Buffers;
using System.Text;
using Weir.Protocol.Loki;

namespace Weir.Protocol.Tests.Loki;

public sealed class JsonPushTests
{
    private const string Valid = """
        {"other":[1,{"a":2}],"streams":[
          {"stream":{"b":"2","a":"é\n"},"values":[["1700000000000000001","li\"ne"],["2","two",{"k":"v","l":""}]]},
          {"values":[["3",""]],"stream":{"c":"d"}, "unknown":{}}]}
        """;

    private readonly JsonPush _push = new();

    [Fact]
    public void Labels_of_any_type_keep_their_text_and_null_entries_are_skipped()
    {
        const string Body = """
            {"streams":[{"stream":{"a":true,"b":1.50,"c":null,"d":[1,{}],"e":"x"},"values":[null,["1","one"]]},
              {"stream":{"a":"b"},"values":null}]}
            """;

        Assert.True(Convert(Body, out var request, out var fault), fault);

        string[] expected = ["""{a="true", b="1.50", c="null", d="[1,{}]", e="x"}""", "1 one"];
        Assert.Equal(expected, Describe(request));
    }

    [Fact]
    public void Unpaired_surrogates_are_replaced_and_pairs_are_kept()
    {
        const string Body = """
            {"streams":[{"stream":{"a":"\uDE00"},"values":[["1","\ud83d \ud83d\ude00 \\ud83d",{"k":"\ud800"}]]}]}
            """;

        Assert.True(Convert(Body, out var request, out var fault), fault);

        string[] expected = ["{a=\"\ufffd\"}", "1 \ufffd \U0001F600 \\ud83d k=\ufffd"];
        Assert.Equal(expected, Describe(request));
    }

    [Fact]
    public void A_body_becomes_the_same_streams_in_protobuf()
    {
        Assert.True(Convert(Valid, out var request, out var fault), fault);

        string[] expected =
        [
            """{a="é\n", b="2"}""", "1700000000000000001 li\"ne", "2 two k=v l=", """{c="d"}""", "3 ",
        ];
        Assert.Equal(expected, Describe(request));
    }

    [Fact]
    public void Streams_without_values_are_left_out()
    {
        Assert.True(Convert("""{"streams":[{"stream":{"a":"b"},"values":[]}]}""", out var request, out _));

        Assert.Empty(request);
    }

    [Theory]
    [InlineData("", "invalid JSON")]
    [InlineData("[]", "expected an object")]
    [InlineData("""{"streams":{}}""", "expected streams to be an array")]
    [InlineData("""{"streams":[1]}""", "expected a stream to be an object")]
    [InlineData("""{"streams":[{"stream":[]}]}""", "expected stream to be an object")]
    [InlineData("""{"streams":[{"stream":{"a=\"b\",c":"1"}}]}""", "expected a label name")]
    [InlineData("""{"streams":[{"values":{}}]}""", "expected values to be an array")]
    [InlineData("""{"streams":[{"values":["1"]}]}""", "expected a value to be an array")]
    [InlineData("""{"streams":[{"values":[["soon","x"]]}]}""", "expected a timestamp in nanoseconds")]
    [InlineData("""{"streams":[{"values":[["1",2]]}]}""", "expected a line, as a string")]
    [InlineData("""{"streams":[{"values":[["1","x",{"k":1}]]}]}""", "expected metadata values to be strings")]
    [InlineData("""{"streams":[{"values":[["1","x",4]]}]}""", "expected metadata to be an object")]
    [InlineData("""{"streams":[]} {"streams":""", "invalid JSON")]
    public void Malformed_bodies_are_refused_with_the_reason(string json, string expected)
    {
        Assert.False(Convert(json, out _, out var fault));
        Assert.StartsWith(expected, fault, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"streams":[{"stream":{"a":"1","a":"2"},"values":[["1","x"]]}]}""", "")]
    [InlineData("""{"streams":[{"stream":{"a":"2"},"values":[["1","x",{},4,[5]]]}]}""", "")]
    [InlineData("""{"streams":[{"stream":{"a":"2"},"values":[["1","x"]]}]}} x""", "")]
    [InlineData("""{"streams":[{"stream":{"a":"2"},"values":[["1","x"]]}]} """
        + """{"streams":[{"stream":{"b":"3"},"values":[["2","y"]]}]}""", """|{b="3"}|2 y""")]
    public void A_sloppy_body_that_Loki_accepts_loses_no_line(string json, string more)
    {
        Assert.True(Convert(json, out var request, out var fault), fault);

        Assert.Equal($$"""{a="2"}|1 x{{more}}""", string.Join('|', Describe(request)));
    }

    [Fact]
    public void Damaged_bodies_are_read_or_refused()
    {
        Fuzz.Run(3_000, random =>
        {
            var json = Fuzz.Damage(random, Encoding.UTF8.GetBytes(Valid));
            var request = new ArrayBufferWriter<byte>();

            var accepted = _push.TryConvert(json, request, out var fault);

            Assert.Equal(accepted, fault.Length == 0);
            Assert.True(PushRequestSlice.TryCount(request.WrittenSpan, out _, out _));
        });
    }

    private bool Convert(string json, out byte[] request, out string fault)
    {
        var writer = new ArrayBufferWriter<byte>();
        var converted = _push.TryConvert(Encoding.UTF8.GetBytes(json), writer, out fault);
        request = writer.WrittenSpan.ToArray();
        return converted;
    }

    private static List<string> Describe(byte[] request)
    {
        var lines = new List<string>();
        var reader = new PushRequestReader(request);
        while (reader.Read() is var token && token is PushToken.Stream or PushToken.Entry)
        {
            if (token == PushToken.Stream)
            {
                lines.Add(Encoding.UTF8.GetString(reader.Labels));
                continue;
            }

            var line = $"{reader.Timestamp} {Encoding.UTF8.GetString(reader.Line)}";
            var metadata = reader.Metadata;
            while (metadata.Read())
                line += $" {Encoding.UTF8.GetString(metadata.Name)}={Encoding.UTF8.GetString(metadata.Value)}";
            lines.Add(line);
        }

        return lines;
    }
}
