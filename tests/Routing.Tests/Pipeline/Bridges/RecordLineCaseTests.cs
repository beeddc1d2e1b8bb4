using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>Log records as JSON of OTLP, and the streams and lines that <c>otelcol.exporter.loki</c> makes of
/// them.</summary>
public sealed class RecordLineCaseTests
{
    [Theory]
    // The body.
    [InlineData("""'body':{'intValue':'5'}""", "", """{'body':5}""")]
    [InlineData("""'body':{'doubleValue':0.5}""", "", """{'body':0.5}""")]
    [InlineData("""'body':{'boolValue':true}""", "", """{'body':true}""")]
    [InlineData("""'body':{'bytesValue':'AQI='}""", "", """{'body':'AQI='}""")]
    [InlineData("""'body':{'arrayValue':{'values':[{'intValue':'1'},{'stringValue':'a'}]}}""", "",
        """{'body':[1,'a']}""")]
    [InlineData("""'body':{'kvlistValue':{'values':[{'key':'a','value':{'intValue':'1'}}]}}""", "",
        """{'body':{'a':1}}""")]
    [InlineData("""'body':{'stringValue':'grün'}""", "", """{'body':'grün'}""")]
    [InlineData("""'body':{'stringValue':''}""", "", "{}")]
    [InlineData("""'severityText':'warn'""", "", """{'severity':'warn'}""")]
    [InlineData("""'flags':1""", "", """{'flags':1}""")]
    [InlineData("""'traceId':'0102030405060708090a0b0c0d0e0f10'""", "",
        """{'traceid':'0102030405060708090a0b0c0d0e0f10'}""")]
    [InlineData("""'spanId':'0102030405060708'""", "", """{'spanid':'0102030405060708'}""")]
    // Attributes of every type, in order.
    [InlineData("""'attributes':[@b=2,@a=1]""", "", """{'attributes':{'a':'1','b':'2'}}""")]
    [InlineData("""'attributes':[{'key':'n','value':{'intValue':'-7'}}]""", "", """{'attributes':{'n':-7}}""")]
    [InlineData("""'attributes':[{'key':'n'}]""", "", """{'attributes':{'n':null}}""")]
    [InlineData("", "@r=1", """{'resources':{'r':'1'}}""")]
    // Line filters must find every printable character.
    [InlineData("'body':{'stringValue':'🔥\u00a0𠮷'}", "@🔥=🚀", "{'body':'🔥\u00a0𠮷','resources':{'🔥':'🚀'}}")]
    [InlineData("""'body':{'stringValue':'\n🔥\\\'\u0001'}""", "", """{'body':'\n🔥\\\'\u0001'}""")]
    [InlineData("""'body':{'stringValue':'on 🔥\n'}""", "@loki.format=logfmt", """msg='on 🔥\n'""")]
    [InlineData("""'body':{'kvlistValue':{'values':[@a=🔥]}}""", "@loki.format=raw", """{'a':'🔥'}""")]
    // Formats.
    [InlineData("""'body':{'stringValue':'plain'}""", "@loki.format=raw,@r=1", "plain")]
    [InlineData("""'body':{'kvlistValue':{'values':[@a=1]}}""", "@loki.format=raw", """{'a':'1'}""")]
    [InlineData("""'body':{'intValue':'5'}""", "@loki.format=raw", "5")]
    [InlineData("""'body':{'stringValue':'a=1 b=2'}""", "@loki.format=logfmt", "a=1 b=2")]
    [InlineData("""'body':{'stringValue':'two words'}""", "@loki.format=logfmt", """msg='two words'""")]
    [InlineData("""'body':{'kvlistValue':{'values':[@a=1,{'key':'b','value':{'kvlistValue':{'values':[@c=2]}}}]}}""",
        "@loki.format=logfmt", "a=1 b_c=2")]
    [InlineData("""'body':{'stringValue':'x'},'traceId':'0102030405060708090a0b0c0d0e0f10','severityText':'INFO'""",
        "@loki.format=logfmt", "msg=x traceID=0102030405060708090a0b0c0d0e0f10 severity=INFO")]
    [InlineData("""'body':{'stringValue':'x'},'flags':1,'attributes':[@a=1]""", "@loki.format=logfmt,@r=2",
        "msg=x flags=1 attribute_a=1 resource_r=2")]
    [InlineData("""'body':{'stringValue':'x'}""", "@loki.format=xml", """{'body':'x'}""")]
    public void A_record_becomes_a_line(string record, string resource, string line) =>
        Assert.Equal(line.Replace('\'', '"'), Convert(record, resource).Line);

    [Theory]
    [InlineData("", "@service.name=shop", "job='shop'")]
    [InlineData("", "@service.namespace=eu", "")]
    [InlineData("", "@service.instance.id=7", "instance='7'")]
    [InlineData("""'attributes':[@a=1,@b=2,@loki.attribute.labels=a;b]""", "", "a='1', b='2'")]
    [InlineData("""'attributes':[@a=1,@loki.attribute.labels= a ;x]""", "", "a='1'")]
    [InlineData("""'attributes':[@a.b=1,@loki.attribute.labels=a.b]""", "", "a_b='1'")]
    [InlineData("""'attributes':[{'key':'a','value':{'kvlistValue':{'values':[@b=1]}}},@loki.attribute.labels=a.b]""",
        "", "a_b='1'")]
    [InlineData("""'attributes':[{'key':'n','value':{'intValue':'7'}},@loki.attribute.labels=n]""", "", "n='7'")]
    [InlineData("""'attributes':[{'key':'t','value':{'boolValue':true}},@loki.attribute.labels=t]""", "", "t='true'")]
    [InlineData("'attributes':[@a=1,@b=2,{'key':'loki.attribute.labels','value':{'arrayValue':{'values':["
        + "{'stringValue':'a'},{'stringValue':'b'}]}}}]", "", "a='1', b='2'")]
    [InlineData("", "@host.name=h,@os=linux,@loki.resource.labels=host.name;os", "host_name='h', os='linux'")]
    [InlineData("""'attributes':[@a=1,@loki.attribute.labels=a]""", "@a=2,@loki.resource.labels=a", "a='1'")]
    [InlineData("""'attributes':[@job=mine,@loki.attribute.labels=job]""", "@service.name=shop", "job='mine'")]
    [InlineData("""'severityNumber':17""", "", "level='ERROR'")]
    [InlineData("""'severityNumber':25""", "", "")]
    [InlineData("""'severityNumber':0""", "", "")]
    public void Resources_and_hints_name_the_stream(string record, string resource, string labels)
    {
        var stream = Convert(record, resource).Stream;

        Assert.Equal(
            Set($"exporter='OTLP', {labels}"), Set(stream.Trim('{', '}').Replace('"', '\'')));

        static HashSet<string> Set(string labels) =>
            [.. labels.Split(", ", StringSplitOptions.RemoveEmptyEntries)];
    }

    private static (string Stream, string Line) Convert(string record, string resource)
    {
        var request = ShortJson.Parse(OtlpSignal.Logs, $$"""
            {'resourceLogs':[{'resource':{'attributes':[{{resource}}]},'scopeLogs':[{'logRecords':[{ {{record}} }]}]}]}
            """);
        using var lines = new RecordLines(new LabelSets()).Convert(request, now: 1);
        var entry = lines[0];
        return (entry.Labels.ToString(), Encoding.UTF8.GetString(lines.Line(entry)));
    }
}
