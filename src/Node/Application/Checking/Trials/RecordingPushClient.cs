using System.Text;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Records the lines of each push instead of sending them, and reports the push as accepted.</summary>
/// <param name="endpoint">Null if the endpoint is not for log lines. Nothing is recorded then.</param>
/// <param name="isOpen">Returns whether lines should be recorded now.</param>
internal sealed class RecordingPushClient(EndpointOptions? endpoint, Func<bool> isOpen) : IPushClient
{
    /// <summary>The most lines that are recorded, which is about 50 MB.</summary>
    private const int LinesMax = 200_000;

    private const int TakenStatus = 204;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Tenant, string Stream), List<ShadowEntry>> _streams = [];
    private int _lines;

    public EndpointOptions? Endpoint => endpoint;

    /// <summary>The recorded lines, by tenant and then by stream labels.</summary>
    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, IReadOnlyList<ShadowEntry>>> Taken
    {
        get
        {
            lock (_gate)
            {
                return _streams.GroupBy(one => one.Key.Tenant).ToDictionary(
                    tenant => tenant.Key,
                    tenant => (IReadOnlyDictionary<string, IReadOnlyList<ShadowEntry>>)tenant.ToDictionary(
                        one => one.Key.Stream, one => (IReadOnlyList<ShadowEntry>)[.. one.Value]));
            }
        }
    }

    public ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        if (endpoint is not null && isOpen())
            lock (_gate) Keep(PrintingPushClient.Decompress(body), tenant);
        return ValueTask.FromResult(new PushAnswer(PushOutcome.Answered, TakenStatus, TimeSpan.Zero, ""));
    }

    public void Dispose()
    {
        // The recorded lines are still read after disposal.
    }

    private void Keep(ReadOnlySpan<byte> request, string tenant)
    {
        var reader = new PushRequestReader(request);
        List<ShadowEntry> stream = [];
        for (var token = reader.Read(); _lines < LinesMax && token is PushToken.Stream or PushToken.Entry;
            token = reader.Read())
        {
            if (token == PushToken.Entry)
            {
                stream.Add(new ShadowEntry(reader.Timestamp, Encoding.UTF8.GetString(reader.Line)));
                _lines++;
                continue;
            }

            var key = (tenant, Encoding.UTF8.GetString(reader.Labels));
            if (!_streams.TryGetValue(key, out stream!)) _streams[key] = stream = [];
        }
    }
}
