using Weir.Node.Collect.Sources.Faro.SourceMaps;
using Weir.Node.Collect.Sources.Push;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>The component's arguments, with the rate limiter and source map cache that were built from them.</summary>
internal sealed record FaroSettings(FaroReceiverOptions Options, FaroRates Rates, SourceMapCache Maps);

/// <summary><c>faro.receiver</c>: receives data from browsers, and responds once the data is in the spool.</summary>
internal sealed class FaroSource(IComponentHost host, ISourcePositions positions)
    : Component<FaroReceiverOptions>(host), IProgressSource
{
    /// <summary>Maximum number of concurrent connections. Each browser tab with an instrumented page keeps one
    /// open.</summary>
    private const int ConnectionsMax = 10_000;

    private const string OpenWarning = "anyone who can reach this address can send lines and traces: set api_key in "
        + "the server block, or listen on 127.0.0.1";

    private readonly RunningArguments<FaroSettings> _settings = new();
    private readonly FaroMetrics _metrics = new(host.Events.Metrics, host.Id);
    private readonly SourceMapEvents _mapEvents = new(host);
    private readonly ListenerProgress _progress = new(host.Time);
    private readonly HttpListeners _listeners = new(host);

    /// <summary>An <see cref="ApiStatus"/>.</summary>
    public override object? Status => new ApiStatus(_listeners.FindAddress());

    public SourceProgress ReadProgress() => _progress.Read();

    public override Task RunAsync(CancellationToken cancel)
    {
        var intake = new PushIntake(
            Host, positions, () => new FaroTarget(() => _settings.Current!.Options.Output), hasOwnTimes: true)
        {
            Progress = _progress,
        };
        var routes = new FaroRoutes(Host, intake, _metrics, () => _settings.Current!);
        return intake.RunAsync(either => _listeners.RunAsync(
            _settings, settings => new() { [""] = Plan(settings.Options.Server, routes) }, either), cancel);
    }

    public override ValueTask DisposeAsync()
    {
        _settings.Current?.Rates.Dispose();
        _settings.Current?.Maps.Dispose();
        return base.DisposeAsync();
    }

    /// <summary>Replaces the listener, the rate limiter and the source map cache only if their own arguments
    /// changed.</summary>
    protected override async ValueTask ApplyAsync(FaroReceiverOptions options, CancellationToken cancel)
    {
        var (before, server) = (_settings.Current, options.Server);
        var maps = before is not null && OptionEquality.AreEqual(before.Options.SourceMaps, options.SourceMaps)
            ? before.Maps : CreateMapCache(options);
        var rates = before is not null && before.Options.Server.Rate == server.Rate
            ? before.Rates : new FaroRates(server.Rate, _metrics, Time);
        await _settings.ReplaceAsync(new FaroSettings(options, rates, maps), goesOn: before?.Options.Server is { } old
            && (old.Address, old.Port, old.PayloadBytesMax) == (server.Address, server.Port, server.PayloadBytesMax));
        if (before?.Maps != maps) before?.Maps.Dispose();
        if (before?.Rates != rates) before?.Rates.Dispose();
    }

    private HttpListenerPlan Plan(FaroServerOptions options, FaroRoutes routes)
    {
        var settings = new ListenerSettings
        {
            BodyBytesMax = options.PayloadBytesMax, ConnectionsMax = ConnectionsMax, Time = Time, Progress = _progress,
        };
        var address = new ListenAddress(options.Address.Trim('[', ']'), options.Port);
        var warning = options.ApiKey.IsEmpty ? OpenWarning : null;
        return new HttpListenerPlan(address, settings, () => routes.Map, warning);
    }

    /// <summary>Sends the lines of a request to the log receivers, and its traces to the trace receivers.</summary>
    private sealed class FaroTarget(Func<FaroOutputOptions> output) : IPushTarget
    {
        private readonly LinesTarget _lines = new(() => output().Logs);
        private readonly FanOut<TelemetryBatch> _traces = new(() => output().Traces);

        public ValueTask SendAsync(IBatch batch, long sequence, CancellationToken cancel) =>
            batch is TelemetryBatch traces
                ? _traces.SendAsync(traces, cancel) : _lines.SendAsync(batch, sequence, cancel);

        public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
        {
            await _lines.ReleaseAsync(ending, cancel);
            await _traces.ReleaseAsync(ending, cancel);
        }

        public void Dispose()
        {
            _lines.Dispose();
            _traces.Dispose();
        }
    }

    /// <summary>Source maps get half of the room, because a map is parsed beside the cached ones.</summary>
    private SourceMapCache CreateMapCache(FaroReceiverOptions options) => new(options.SourceMaps, _mapEvents, Time)
    {
        BytesMax = Events.Memory.Room.Fit(SourceMapCache.UsualBytesMax, bytesEach: 2).Value,
    };
}
