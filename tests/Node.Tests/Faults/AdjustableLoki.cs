using System.Text;
using Weir.Node.Deliver.Destinations;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Faults;

internal sealed record TenantLimits(
    int Streams = 20, int PastHours = 168, int AheadMinutes = 10, int LineBytes = 200, bool IsBlocked = false,
    bool ShardsByTime = false);

/// <summary>A tenant whose limits a test changes: in the Loki that WEIR_LOKI names, or else in the imitation. Another
/// sender keeps the stream <c>{service_name="shop"}</c> current.</summary>
internal sealed class AdjustableLoki(RealLoki? real) : IPushClient
{
    private readonly List<ReceivedEntry> _held = [];
    private LokiRules _rules = new(TimeProvider.System);

    public string Tenant { get; } = $"t{Guid.NewGuid():N}";

    public TenantLimits Limits { get; private set; } = new();

    public bool GetsOtlp { get; set; }

    /// <summary>The next request with lines breaks off before it arrives.</summary>
    public bool DropsNext { get; set; }

    public async Task SetLimitsAsync(TenantLimits limits)
    {
        Limits = limits;
        _rules = new LokiRules(TimeProvider.System)
        {
            StreamsMax = limits.Streams, LineBytesMax = limits.LineBytes, IsBlocked = _ => limits.IsBlocked,
            Window = (TimeSpan.FromHours(limits.PastHours), TimeSpan.FromMinutes(limits.AheadMinutes)),
        };
        await (real?.SetLimitsAsync(Tenant,
            $"max_global_streams_per_user: {limits.Streams}, reject_old_samples_max_age: {limits.PastHours}h, "
            + $"creation_grace_period: {limits.AheadMinutes}m, max_line_size: {limits.LineBytes}B, "
            + $"block_ingestion_until: '{(limits.IsBlocked ? 2099 : 2001)}-01-01T00:00:00Z', "
            + $"shard_streams: {{time_sharding_enabled: {limits.ShardsByTime}}}") ?? Task.CompletedTask);
        await SendCurrentAsync("shop");
    }

    /// <summary>Stands for half an hour in which only the other sender writes.</summary>
    public async Task FreeIdleStreamsAsync()
    {
        if (real is not null)
        {
            await real.FlushAsync();
            await real.AwaitMetricAsync(line => line == $"loki_ingester_memory_streams{{tenant=\"{Tenant}\"}} 0");
        }

        await SetLimitsAsync(Limits);
    }

    /// <returns>The status that the other sender gets.</returns>
    public async Task<int> SendCurrentAsync(string service)
    {
        var labels = new LabelSets().Of([new Label("service_name", service)]);
        var now = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow());
        var request = LetterLines.Write([new LetterLine(labels, now, Encoding.UTF8.GetBytes("current"), [])]);
        return (await PushLinesAsync(new SnappyEncoders().CompressToArray(request.Span))).Status;
    }

    public async Task<ILogQuery> CreateQueryAsync() => real is null ? new ScriptedLogQuery(ListHeld)
        : new LokiQueryClient(
            new() { Url = new((await real.ConnectAsync()).BaseAddress!, "loki/api/v1/query_range") }, new(),
            TimeProvider.System);

    /// <returns>Without those of the other sender.</returns>
    public async Task<List<string>> ListLinesAsync()
    {
        var lines = real is null ? ListHeld().Select(entry => entry.Line) : await real.QueryAsync(Tenant);
        return [.. lines.Where(line => line != "current").Order()];
    }

    public List<ReceivedEntry> ListHeld()
    {
        lock (_held) return [.. _held];
    }

    public async ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel, Func<bool>? mayLeave)
    {
        byte[] block = [.. body.SelectMany(piece => piece.ToArray())];
        if (GetsOtlp) return await PushRecordsAsync(OtlpEndpoint.Decode(block));
        if (!DropsNext || block.Length <= 1) return await PushLinesAsync(block);
        DropsNext = false;
        return new PushAnswer(PushOutcome.Unknown, 0, default, "connection reset");
    }

    public void Dispose()
    {
    }

    private async Task<PushAnswer> PushLinesAsync(byte[] block) =>
        real is null ? Take(ScriptedPushClient.Decode(block, Tenant)) : await real.PushAsync(block, Tenant);

    private async Task<PushAnswer> PushRecordsAsync(byte[] request)
    {
        if (real is not null) return await real.ExportAsync(request, Tenant);
        var stream = $"{{{(Limits.ShardsByTime ? "__time_shard__=\"0\", " : "")}service_name=\"shop\"}}";
        return Take([.. LogsRequest.Parser.ParseFrom(request).ResourceLogs.SelectMany(group => group.ScopeLogs)
            .SelectMany(scope => scope.LogRecords)
            .Select(record => new ReceivedEntry(Tenant, stream, (long)record.TimeUnixNano, record.Body.StringValue))]);
    }

    private PushAnswer Take(IReadOnlyList<ReceivedEntry> entries)
    {
        lock (_held) return _rules.Take(entries, 0, _held.Add);
    }
}
