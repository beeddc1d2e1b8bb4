using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>A line for a <see cref="RuledLoki"/>, in the stream <c>{app="…"}</c>.</summary>
internal sealed record RuledLine(string App, string Text)
{
    /// <summary>How much older it is than its place among the others says.</summary>
    public TimeSpan Age { get; init; }

    public (string Name, string Value)? Metadata { get; init; }
}

/// <summary>A Loki in memory that answers by <see cref="LokiRules"/>.</summary>
internal sealed class RuledLoki
{
    private long _timestamp = 1_700_000_000_000_000_000;

    /// <param name="queryStatus">What it answers to queries.</param>
    public RuledLoki(LokiRules rules, int queryStatus = 200)
    {
        Client = new ScriptedPushClient(async (push, cancel) => await Gateway(() => Take(rules, push), cancel));
        Query = new ScriptedLogQuery(() => Held)
        {
            Instead = _ => queryStatus == 200 ? null : ScriptedLogQuery.Status(queryStatus),
        };
    }

    /// <summary>Stands before it, and may answer without it.</summary>
    public Func<Func<PushAnswer>, CancellationToken, Task<PushAnswer>> Gateway { get; set; } =
        (forward, _) => Task.FromResult(forward());

    public List<ReceivedEntry> Held { get; } = [];

    /// <summary>Uncompressed bytes of each request that reached it.</summary>
    public List<int> Sizes { get; } = [];

    public ScriptedPushClient Client { get; }

    public ScriptedLogQuery Query { get; }

    /// <summary>Each copy of them, sorted.</summary>
    public string Lines => string.Join(' ', Held.Select(entry => entry.Line).Order(StringComparer.Ordinal));

    public EndpointSettings SettingsAt(TimeProvider time) =>
        DeliveryFixture.Endpoint(Client) with { Lookup = new EndpointLookup(Query, true, false, time) };

    public LogBatch BatchOf(LabelSets labels, IEnumerable<RuledLine> lines)
    {
        var batch = new LogBatch(256, 4);
        foreach (var line in lines)
        {
            batch.Add(_timestamp++ - line.Age.Ticks * TimeSpan.NanosecondsPerTick,
                labels.Of([new Label("app", line.App)]), Encoding.UTF8.GetBytes(line.Text), 0);
            if (line.Metadata is not var (name, value)) continue;
            var pair = new byte[64 + value.Length];
            var length = PushRequestWriter.WriteMetadata(
                pair, Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value));
            var start = batch.Append(pair.AsSpan(0, length));
            (batch[batch.Count - 1].MetadataStart, batch[batch.Count - 1].MetadataLength) = (start, length);
        }

        return batch;
    }

    private PushAnswer Take(LokiRules rules, ReceivedPush push)
    {
        Assert.True(SnappyDecoder.TryGetUncompressedLength(push.Body, out var bytes));
        Sizes.Add(bytes);
        return rules.Take(push.Entries, bytes, Held.Add);
    }
}
