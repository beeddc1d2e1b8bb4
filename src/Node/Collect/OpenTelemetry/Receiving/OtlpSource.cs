using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>The status of <c>otelcol.receiver.otlp</c> in the admin API.</summary>
/// <param name="Grpc">The address and port of the gRPC listener, or null if it is not listening.</param>
/// <param name="Http">The address and port of the HTTP listener, or null if it is not listening.</param>
public sealed record OtlpStatus(Uri? Grpc, Uri? Http);

/// <summary>Runs <c>otelcol.receiver.otlp</c>: receives logs, metrics and traces over OTLP, and responds once the spool
/// has stored them.</summary>
internal sealed class OtlpSource(IComponentHost host, ISourcePositions positions)
    : Component<OtlpReceiverOptions>(host), IProgressSource
{
    /// <summary>The limit on concurrent connections for each listener. It is high because every sending process keeps
    /// one open to its gateway.</summary>
    private const int ConnectionsMax = 20_000;

    private const string Grpc = "grpc", Http = "http";

    private const string OpenWarning = "anyone who can reach this address can push telemetry: set auth = "
        + "otelcol.auth.bearer.NAME.handler, or listen on 127.0.0.1";

    private readonly RunningArguments<OtlpReceiverOptions> _arguments = new();
    private readonly PushBudget _budget = new(host);
    private readonly ListenerProgress _progress = new(host.Time);
    private readonly HttpListeners _listeners = new(host);

    /// <summary>An <see cref="OtlpStatus"/>.</summary>
    public override object? Status => new OtlpStatus(_listeners.FindAddress(Grpc), _listeners.FindAddress(Http));

    public SourceProgress ReadProgress() => _progress.Read();

    public override Task RunAsync(CancellationToken cancel)
    {
        var intake = new PushIntake(Host, positions, () => new TelemetryTarget(() => _arguments.Current!.Output),
            hasOwnTimes: true) { Progress = _progress };
        var exports = new ExportIntake(Host, intake, () => _arguments.Current!.Output);
        return intake.RunAsync(
            either => _listeners.RunAsync(_arguments, options => Plan(options, exports), either), cancel);
    }

    /// <summary>Applies new options. The listeners restart only if their own settings or the consumed signals have
    /// changed.</summary>
    protected override ValueTask ApplyAsync(OtlpReceiverOptions options, CancellationToken cancel) =>
        _arguments.ReplaceAsync(options, goesOn: _arguments.Current is { } before
            && OptionEquality.AreEqual(before.Http, options.Http) && OptionEquality.AreEqual(before.Grpc, options.Grpc)
            && Enum.GetValues<OtlpSignal>().All(signal => IsWanted(before, signal) == IsWanted(options, signal)));

    private static bool IsWanted(OtlpReceiverOptions options, OtlpSignal signal) => options.Output.Of(signal).Count > 0;

    private Dictionary<string, HttpListenerPlan> Plan(OtlpReceiverOptions options, ExportIntake exports)
    {
        OtlpSignal[] signals = [.. Enum.GetValues<OtlpSignal>().Where(signal => IsWanted(options, signal))];
        var plans = new Dictionary<string, HttpListenerPlan>();
        if (options.Grpc is { } grpc) plans[Grpc] = PlanGrpc(grpc, signals, exports);
        if (options.Http is { } http) plans[Http] = PlanHttp(http, signals, exports);
        return plans;
    }

    private HttpListenerPlan PlanGrpc(GrpcListenerOptions options, OtlpSignal[] signals, ExportIntake exports)
    {
        var connections = new GrpcConnections(options, Time);
        var settings = new ListenerSettings
        {
            Tls = options.Tls?.ToOptions(), Protocols = HttpProtocols.Http2, ConnectionsMax = ConnectionsMax,
            IdleTimeout = connections.IdleTimeout ?? new ListenerSettings().IdleTimeout,
            SetHttp2 = connections.SetLimits,
            AroundConnection = connections.LimitAge,
        };
        var asksWho = AsksWho(options.Authentication, options.Tls);
        return CreatePlan(options.Endpoint, settings, () =>
        {
            var routes = new GrpcRoutes(exports, _budget, new ListenerAccess(options.Authentication), options);
            return to => routes.Map(to, signals);
        }, asksWho);
    }

    private HttpListenerPlan PlanHttp(HttpListenerOptions options, OtlpSignal[] signals, ExportIntake exports)
    {
        var defaults = new ListenerSettings();
        var settings = new ListenerSettings
        {
            Tls = options.Tls?.ToOptions(),
            ConnectionsMax = ConnectionsMax,
            Protocols = HttpProtocols.Http1AndHttp2,
            HeadTimeout = options.HeadTimeout > TimeSpan.Zero ? options.HeadTimeout : defaults.HeadTimeout,
            IdleTimeout = options.IdleTimeout > TimeSpan.Zero ? options.IdleTimeout : defaults.IdleTimeout,
        };
        var asksWho = AsksWho(options.Authentication, options.Tls);
        return CreatePlan(options.Endpoint, settings, () =>
        {
            var routes = new HttpRoutes(exports, _budget, new ListenerAccess(options.Authentication), options, Time);
            return to => routes.Map(to, signals);
        }, asksWho);
    }

    private HttpListenerPlan CreatePlan(
        string endpoint, ListenerSettings settings, Func<Action<IEndpointRouteBuilder>> createRoutes, bool asksWho)
    {
        _ = ListenAddress.TryParse(endpoint, out var address); // already validated with the options
        return new HttpListenerPlan(
            address!, settings with { Progress = _progress, Log = Log }, createRoutes, asksWho ? null : OpenWarning);
    }

    private static bool AsksWho(IAuthenticationHandler? handler, ListenerTlsOptions? tls) =>
        handler?.Server is not null || tls?.ClientAuthoritiesFile.Length > 0;

    /// <summary>Sends each received batch to the consumers in the <c>output</c> block.</summary>
    private sealed class TelemetryTarget(Func<TelemetryOutputOptions> output) : IPushTarget
    {
        private readonly TelemetryFanOut _inlet = new(output);

        public ValueTask SendAsync(IBatch batch, long sequence, CancellationToken cancel) =>
            _inlet.SendAsync((TelemetryBatch)batch, cancel);

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _inlet.ReleaseAsync(ending, cancel);

        public void Dispose() => _inlet.Dispose();
    }
}
