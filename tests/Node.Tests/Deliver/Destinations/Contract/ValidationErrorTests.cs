using System.Text;
using System.Text.RegularExpressions;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Deliver.Destinations.Contract;

/// <summary>Each validation error of Loki, on its push API and over OTLP. A request has an invalid and a valid line of
/// one stream, and a line of another. With WEIR_LOKI, the real server has to give the same text, and to store exactly
/// the lines that Weir counts as delivered.</summary>
public sealed partial class ValidationErrorTests(RealLoki loki) : IClassFixture<RealLoki>
{
    private const string Stream = """{cloud_region="far", k8s_namespace_name="checkout", service_name="a"}""";
    private const string Ask = "or contact your Loki administrator to";

    private static readonly Dictionary<string, Row> Rows = new()
    {
        ["old"] = new("", $"entry for stream '{Stream}' has timestamp too old: 2020-01-01T00:00:00Z, oldest "
            + "acceptable timestamp is: 2021-01-01T00:00:00Z") { Year = 2020 },
        ["new"] = new("", $"entry for stream '{Stream}' has timestamp too new: 2099-01-01T00:00:00Z") { Year = 2099 },
        ["long"] = new("max_line_size: 5B",
            $"max entry size '5' bytes exceeded for stream '{Stream}' while adding an entry with length '7' bytes"),
        ["metadata-size"] = new("max_structured_metadata_size: 15B",
            $"stream '{Stream}' has structured metadata too large: '16' bytes, limit: '15' bytes. Please see "
            + $"`limits_config.max_structured_metadata_size` {Ask} increase it"),
        ["metadata-count"] = new("max_structured_metadata_entries_count: 1",
            $"stream '{Stream}' has too many structured metadata labels: '2', limit: '1'. Please see "
            + $"`limits_config.max_structured_metadata_entries_count` {Ask} increase it"),
        ["metadata-off"] = new("allow_structured_metadata: false",
            $"stream '{Stream}' includes structured metadata, but this feature is disallowed. Please see "
            + $"`limits_config.allow_structured_metadata` {Ask} enable it"),
        ["labels"] = new("max_label_names_per_series: 1",
            $"entry for stream '{Stream}' has 2 label names; limit 1", Rejected: 2),
        ["label-name"] = new("max_label_name_length: 15",
            $"stream '{Stream}' has label name too long: 'k8s_namespace_name'", Rejected: 2),
        ["label-value"] = new("max_label_value_length: 5",
            $"stream '{Stream}' has label value too long: 'checkout'", Rejected: 2),
        ["enforced"] = new("enforced_labels: [k8s_pod_name]",
            $"missing required labels k8s_pod_name for user TENANT for stream {Stream}", Rejected: 2),
    };

    private readonly long _now = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow());
    private readonly SnappyEncoders _encoders = new();
    private string _region = "far";

    public static IEnumerable<object[]> Cases =>
        Rows.Keys.SelectMany(name => new object[][] { [name, false], [name, true] });

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Only_the_invalid_entries_are_rejected(string name, bool isOtlp)
    {
        // Loki checks a set of labels only until one tenant's limits have allowed it.
        _region = $"r{Rows.Keys.ToList().IndexOf(name)}";
        var row = Rows[name] with { Text = Rows[name].Text.Replace("far", _region) };
        var time = row.Year == 0 ? _now : UnixNanoseconds.Of(new DateTimeOffset(row.Year, 1, 1, 0, 0, 0, default));
        var request = isOtlp ? CreateRecords(time) : CreateLines(time);
        var text = row.Text;
        if (NeedsAttribute.Has(Need.Loki))
        {
            var tenant = $"{name}-{isOtlp}";
            text = await SendAsync(tenant, row.Limits, request, isOtlp);
            Assert.Equal(Cutoff().Replace(row.Text.Replace("TENANT", tenant), ""), Cutoff().Replace(text.Trim(), ""));
            Assert.Equal(row.Rejected == 1 ? ["other", "valid"] : ["other"], (await loki.QueryAsync(tenant)).Order());
        }

        var named = Find(text, Decode(request, isOtlp));

        Assert.True(named.IsWhole);
        Assert.Equal(row.Rejected, named.Refused.Length);
        Assert.Contains(0, named.Refused);
        Assert.DoesNotContain(2, named.Refused);
    }

    [Fact]
    public async Task A_record_is_measured_as_Loki_measures_it()
    {
        var request = TelemetryText.Request(OtlpSignal.Logs,
            $"{{'timeUnixNano':{_now},'observedTimeUnixNano':{_now},'severityNumber':17,'severityText':'ERROR',"
            + "'flags':1,'droppedAttributesCount':3,'attributes':[@detected_level=error,"
            + "{'key':'http','value':{'kvlistValue':{'values':[@method=GET,{'key':'code','value':{'intValue':500}}]}}},"
            + "{'key':'tags','value':{'arrayValue':{'values':[{'stringValue':'a'},{'boolValue':true}]}}}]}",
            "@service.name=a,@host.name=web");

        var size = Decode(request, isOtlp: true)[0].Metadata;

        Assert.Equal(new MetadataSize(12, 182), size);
        if (!NeedsAttribute.Has(Need.Loki)) return;
        Assert.Contains($"'{size.Bytes}'", await SendAsync("m", "max_structured_metadata_size: 1B", request, true));
        Assert.Contains(
            $"'{size.Pairs}'", await SendAsync("m", "max_structured_metadata_entries_count: 1", request, true));
    }

    [Fact]
    [Needs(Need.Loki)]
    public async Task An_attribute_name_without_a_letter_fails_the_whole_OTLP_request()
    {
        var request = TelemetryText.Request(
            OtlpSignal.Logs, "{'body':{'stringValue':'valid'}},{'attributes':[{'key':'??','value':{'intValue':1}}]}");

        Assert.StartsWith("symbolizer lookup", await SendAsync("name", "", request, isOtlp: true));
        Assert.Empty(await loki.QueryAsync("name"));
    }

    [Fact]
    public void A_count_that_differs_leaves_only_the_named_stream_in_doubt()
    {
        var named = Find($"2 errors like: {Rows["metadata-size"].Text}", Decode(CreateRecords(_now), isOtlp: true));

        Assert.False(named.IsWhole);
        Assert.Equal([0, 1], named.Suspects!);
    }

    [Fact]
    public void A_long_text_is_complete_unless_it_is_cut()
    {
        var entries = Decode(CreateLines(_now), isOtlp: false);
        var text = Rows["label-value"].Text.Replace("'checkout'", $"'{new string('x', 5000)}'");

        Assert.True(Find(text, entries).IsWhole);
        for (var length = 1001; length < text.Length; length += 23) Assert.False(Find(text[..length], entries).IsWhole);
    }

    private static NamedEntries Find(string text, PushEntries entries)
    {
        var answer = RefusalText.Condense(ScriptedPushClient.Status(400, text));
        return RefusalText.Find(answer.Detail, entries, entries.All, answer.LongDetail);
    }

    private async Task<string> SendAsync(string tenant, string limits, byte[] request, bool isOtlp)
    {
        await loki.SetLimitsAsync(tenant, limits);
        var answer = await (isOtlp
            ? loki.ExportAsync(request, tenant) : loki.PushAsync(_encoders.CompressToArray(request), tenant));
        Assert.Equal(400, answer.Status);
        return answer.Detail;
    }

    private PushEntries Decode(byte[] request, bool isOtlp)
    {
        var fragment = new Fragment(default, [], new(request.Length, 3, 0, 0, 0), _encoders.CompressToArray(request));
        var entries = PushEntries.Read(isOtlp ? FragmentKind.OtlpLogs : FragmentKind.LokiPush, [fragment], _encoders)!;
        if (isOtlp && OtlpStreams.TryDescribe(entries, _now)) OtlpSizes.Measure(entries);
        return entries;
    }

    private byte[] CreateLines(long time)
    {
        var sets = new LabelSets();
        var first = sets.Of(
            [new Label("cloud_region", _region), new("k8s_namespace_name", "checkout"), new("service_name", "a")]);
        var other = sets.Of([new Label("k8s_pod_name", "p"), new("service_name", "b")]);
        byte[] pairs =
            [.. PushRequestWriter.MetadataOf("user", "anna"), .. PushRequestWriter.MetadataOf("cart", "full")];
        LetterLine[] lines = [Create(first, time, "invalid", pairs), Create(first, _now, "valid", [])];
        // The writer sorts by time, so a line from the future needs an element of its own to come first.
        List<LetterLine>[] elements = time > _now ? [[lines[0]], [lines[1]]] : [[.. lines]];
        return [.. elements.Append([Create(other, _now, "other", [])])
            .SelectMany(part => LetterLines.Write(part).ToArray())];

        static LetterLine Create(LabelSet labels, long at, string text, byte[] metadata) =>
            new(labels, at, Encoding.UTF8.GetBytes(text), metadata);
    }

    private byte[] CreateRecords(long time)
    {
        var first = Group(
            $"@cloud.region={_region},@k8s.namespace.name=checkout,@service.name=a",
            $"{Create(time, "invalid", "@user=anna,@cart=full")},{Create(_now, "valid", "")}");
        var other = Group("@k8s.pod.name=p,@service.name=b", Create(_now, "other", ""));
        return ShortJson.Parse(OtlpSignal.Logs, $"{{'resourceLogs':[{first},{other}]}}");

        static string Group(string resource, string records) =>
            $"{{'resource':{{'attributes':[{resource}]}},'scopeLogs':[{{'logRecords':[{records}]}}]}}";

        static string Create(long at, string text, string attributes) =>
            $"{{'timeUnixNano':'{at}','body':{{'stringValue':'{text}'}},'attributes':[{attributes}]}}";
    }

    [GeneratedRegex(@"(?<=timestamp is: )\S+")]
    private static partial Regex Cutoff();

    private sealed record Row(string Limits, string Text, int Rejected = 1)
    {
        public int Year { get; init; }
    }
}
