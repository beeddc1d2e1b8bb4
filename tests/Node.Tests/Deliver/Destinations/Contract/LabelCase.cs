using System.Buffers;
using System.Text;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations.Contract;

public enum LabelSettings { Default, ServiceFromJob, NoService, TimeShards }

/// <summary>Streams whose labels Loki changes, with one line each.</summary>
internal sealed class LabelCase(LabelSettings settings, DateTimeOffset now)
{
    private const string Destination = "loki.write.default";
    private const int AnswerBytesMax = 1 << 20;

    private static readonly string[] Streams =
    [
        """{host="h", job="alone"}""",
        """{host="unnamed"}""",
        """{host="h", job="shop"}""",
        """{host="h", job="shop", service_name="checkout"}""",
        """{app="a", host="h", job="empty", service_name=""}""",
        """{host="h", job="empty", zone=""}""",
        """{host="h", job="c.ron"}""",
        """{host="h", job="c.ron", service_name="c.ron"}""",
    ];

    /// <summary>An hour that has ended, so that Loki shards it by time.</summary>
    private readonly int _hour = StreamCount.HourOf(UnixNanoseconds.Of(now)) - 1;

    public string Tenant => $"labels-{settings}";

    public string Limits => settings switch
    {
        LabelSettings.ServiceFromJob => "discover_service_name: [job]",
        LabelSettings.NoService => "discover_service_name: []",
        LabelSettings.TimeShards =>
            "shard_streams: {enabled: true, time_sharding_enabled: true, time_sharding_ignore_recent: 1ms}",
        _ => "max_label_names_per_series: 3",
    };

    private long Start => _hour * StreamCount.HourNanoseconds;

    private IEnumerable<ReceivedEntry> Entries => Streams.Select((stream, index) =>
        new ReceivedEntry(Tenant, stream, Start + UnixNanoseconds.PerSecond + index, $"{index}", ""));

    public ScriptedLogQuery Imitate() => settings switch
    {
        LabelSettings.ServiceFromJob => new(() => Entries) { ServiceLabels = ["job"] },
        LabelSettings.NoService => new(() => Entries) { ServiceLabels = [] },
        LabelSettings.TimeShards => new(() => Entries)
        {
            Added = $",__time_shard__=\"{_hour * 3600L}_{(_hour + 1) * 3600L}\"",
        },
        _ => new(() => Entries),
    };

    public byte[] Encode()
    {
        var request = new ArrayBufferWriter<byte>();
        foreach (var entry in Entries)
        {
            var labels = Encoding.UTF8.GetBytes(entry.Stream);
            var line = Encoding.UTF8.GetBytes(entry.Line);
            var bytes = PushRequestWriter.EntryBytes(entry.Timestamp, line.Length, 0);
            var element = request.GetSpan(PushRequestWriter.StreamBytes(labels.Length, bytes));
            var header = PushRequestWriter.WriteStreamHeader(element, labels, bytes);
            request.Advance(header + PushRequestWriter.WriteEntry(element[header..], entry.Timestamp, line, []));
        }

        return new SnappyEncoders().CompressToArray(request.WrittenSpan);
    }

    /// <returns>Each line with the labels of its stream, after checking that a lookup would recognise them.</returns>
    public async Task<List<string>> ListShownAsync(ILogQuery endpoint)
    {
        var end = Start + StreamCount.HourNanoseconds;
        var query = new LogPageQuery("""{host=~".+"}""", Start, end, Limit: 100, AnswerBytesMax);
        var page = StoredEntries.Read((await endpoint.QueryAsync(query, Tenant, default)).Body)!;
        var lines = page.Streams.SelectMany(stream => stream.Entries, (stream, entry) => (stream.Labels, entry.Line))
            .OrderBy(found => found.Line, StringComparer.Ordinal).ToList();
        Assert.Equal(Streams.Length, lines.Count);
        Assert.All(lines.Zip(Streams), pair =>
            Assert.True(DoubtfulStream.Parse(Encoding.UTF8.GetBytes(pair.Second))!.IsShownAs(pair.First.Labels)));
        return lines.ConvertAll(found =>
            $"{found.Line} {string.Join(' ', found.Labels.OrderBy(label => label.Key, StringComparer.Ordinal))}");
    }

    public async Task AssertAuditsAsync(ILogQuery endpoint)
    {
        foreach (var readsAll in (bool[])[false, true])
        {
            var healthy = await AuditAsync(endpoint, readsAll, lostEach: 0);
            Assert.Equal(("", 0, Streams.Length), (healthy.Problem, healthy.Findings.Count, healthy.Lines));
        }

        // The last two streams are compared together.
        var damaged = await AuditAsync(endpoint, readsAll: false, lostEach: 1);
        Assert.Equal(
            [.. Streams[..^2].Select(stream => (stream, 1L)), (Streams[^2], 2L)],
            damaged.Findings.Select(finding => (finding.Labels, finding.Lacking))
                .OrderBy(finding => Array.IndexOf(Streams, finding.Labels)));
    }

    private async Task<AuditResult> AuditAsync(ILogQuery query, bool readsAll, int lostEach)
    {
        var sent = Entries.Select(entry => new CountedStream(Destination, Tenant, entry.Stream,
            [new CountedHour(_hour, 1 + lostEach, StreamCount.Add(0, StreamCount.HashOf(entry.Timestamp)))]));
        var lookup = new EndpointLookup(query, sharesServer: true, isInsisted: false, TimeProvider.System);
        var endpoint = DeliveryFixture.Endpoint(new ScriptedPushClient()) with { Lookup = lookup };
        return await new EndpointAudit(Destination, endpoint, Tenant)
            .CompareAsync([.. sent], _hour, _hour, readsAll, default);
    }
}
