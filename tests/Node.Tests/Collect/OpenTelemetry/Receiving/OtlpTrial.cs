using System.Net.Http.Headers;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Deliver.Otlp;
using Weir.Protocol.Otlp;
using Weir.Protocol.Snappy;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Receiving;

/// <summary>A receiver of OTLP behind real sockets.</summary>
public abstract class OtlpTrial : IAsyncLifetime
{
    private protected const string Protobuf = "application/x-protobuf";

    private protected static readonly LogsRequest Logs = RandomTelemetry.Logs(new Random(1));

    private readonly MemoryPositions _positions = new();
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private OtlpSource _source = null!;

    private protected CollectingTelemetry Receiver { get; } = new();

    private protected RecordingHost Host { get; private set; } = null!;

    private protected HttpClient Client { get; } = new();

    private protected TimeProvider Time { get; set; } = TimeProvider.System;

    private protected OtlpReceiverOptions Options { get; set; } = new()
    {
        Grpc = new GrpcListenerOptions { Endpoint = "127.0.0.1:0" },
        Http = new HttpListenerOptions { Endpoint = "127.0.0.1:0" },
    };

    private protected OtlpStatus Status => (OtlpStatus)_source.Status!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        Client.Dispose();
    }

    private protected static OtlpEndpointOptions OptionsOf(
        Uri address, bool isGrpc, OtlpSignal signal, OtlpCompression compression) => new()
    {
        Url = address.ToString().TrimEnd('/') + (isGrpc ? "" : $"/v1/{signal.ToString().ToLowerInvariant()}"),
        Signal = signal,
        IsGrpc = isGrpc,
        Compression = compression,
        Timeout = TimeSpan.FromSeconds(30),
        Http = new HttpClientOptions(),
    };

    private protected static byte[] Block(byte[] request)
    {
        var block = new byte[SnappyEncoder.MaxCompressedLength(request.Length)];
        return block[..new SnappyEncoder().Compress(request, block)];
    }

    private protected IPushClient ClientOf(bool isGrpc, OtlpSignal signal, OtlpCompression compression)
    {
        var options = OptionsOf((isGrpc ? Status.Grpc : Status.Http)!, isGrpc, signal, compression);
        return isGrpc
            ? new OtlpGrpcClient(options, TimeProvider.System) : new OtlpHttpClient(options, TimeProvider.System);
    }

    private protected async Task<HttpResponseMessage> PostAsync(
        string path, byte[] body, string type, string encoding = "")
    {
        using var content = new ByteArrayContent(body);
        content.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
        if (encoding.Length > 0) content.Headers.ContentEncoding.Add(encoding);
        return await Client.PostAsync(new Uri(Status.Http!, path), content);
    }

    private protected async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private protected async Task StartAsync(TelemetryOutputOptions? output = null)
    {
        await BeginAsync(output);
        await Host.ReportedAsync(HealthState.Healthy, "listens on");
    }

    /// <summary>Does not wait until it listens.</summary>
    private protected async Task BeginAsync(TelemetryOutputOptions? output = null)
    {
        Host = new RecordingHost("otelcol.receiver.otlp.t", Time);
        _source = new OtlpSource(Host, _positions);
        Options = Options with
        {
            Output = output
                ?? new TelemetryOutputOptions { Logs = [Receiver], Metrics = [Receiver], Traces = [Receiver] },
        };
        await _source.ApplyAsync((object)Options, default);
        _stop = new CancellationTokenSource();
        _running = _source.RunAsync(_stop.Token);
    }
}
