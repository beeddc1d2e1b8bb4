using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Deliver.Otlp;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.Collect.OpenTelemetry.Receiving;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Processors;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Deliver.Otlp;

/// <summary>A header on its way from <c>otelcol.receiver.otlp</c> over <c>otelcol.processor.batch</c> and the spool to
/// an exporter with <c>otelcol.auth.headers</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class PassedValueTests : OtlpTrial
{
    private const string Both = "grpc { endpoint = '127.0.0.1:0'; include_metadata = true }; "
        + "http { endpoint = '127.0.0.1:0'; include_metadata = true }";

    private const string Tenant = "header { key = 'X-Scope-OrgID'; from_context = 'Tenant' }";

    private readonly Signals _signals = new();
    private readonly MemorySpool _spool = new();
    private readonly RecordingHost _exporting = new("otelcol.exporter.otlphttp.t");
    private LoopbackServer _server = null!;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Each_request_goes_on_with_the_value_that_it_came_with(bool isGrpc) => RunAsync(Tenant, async () =>
    {
        foreach (var tenant in (string[])["a", "b", ""]) Assert.Equal(200, (await SendAsync(tenant, isGrpc)).Status);

        Assert.Equal(["", "a", "b"], await SeenAsync(3, "X-Scope-OrgID"));
    }, isGrpc: isGrpc);

    [Theory]
    [InlineData("header { key = 'Team'; from_context = 'tenant' }", "a", "a|")]
    [InlineData("header { key = 'Team'; from_context = 'tenant' }", "", "own|")]
    [InlineData("header { key = 'Team'; from_context = 'tenant'; action = 'insert' }", "a", "own|")]
    [InlineData("header { key = 'Team'; from_context = 'tenant'; action = 'update' }", "a", "a|")]
    [InlineData("header { key = 'X-Scope-OrgID'; from_context = 'tenant'; action = 'update' }", "a", "own|")]
    [InlineData("header { key = 'Team'; from_context = 'tenant'; action = 'delete' }", "a", "|")]
    [InlineData("header { key = 'Team'; from_context = 'tenant' }; " + Tenant, "a", "a|a")]
    [InlineData(Tenant + "; header { key = 'X-Scope-OrgID'; value = 'fixed' }", "a", "own|fixed")]
    [InlineData("header { key = 'X-Scope-OrgID'; value = 'fixed' }; " + Tenant, "a", "own|a")]
    public Task The_actions_say_which_headers_get_it(string headers, string tenant, string expected) =>
        RunAsync(headers, async () =>
        {
            await SendAsync(tenant);

            Assert.Equal([expected], await SeenAsync(1, "Team", "X-Scope-OrgID"));
        });

    [Theory]
    [InlineData("http { endpoint = '127.0.0.1:0' }", null, "")]
    [InlineData(Both, "", "")]
    [InlineData(Both, "metadata_keys = ['other']", "")]
    [InlineData(Both, "metadata_keys = ['other', 'TENANT']", "a")]
    public Task Receiver_and_batch_processor_have_to_keep_it(string receiver, string? batch, string expected) =>
        RunAsync(Tenant, async () =>
        {
            await SendAsync("a");

            Assert.Equal([expected], await SeenAsync(1, "X-Scope-OrgID"));
        }, receiver, batch);

    [Fact]
    public Task The_user_of_the_receiver_can_be_passed_on() =>
        RunAsync("header { key = 'X-Scope-OrgID'; from_attribute = 'username' }", async () =>
        {
            await SendAsync("a");

            Assert.Equal(["ann"], await SeenAsync(1, "X-Scope-OrgID"));
        }, "http { endpoint = '127.0.0.1:0'; auth = otelcol.auth.basic.a.handler }");

    [Fact]
    public Task The_sender_of_one_value_more_than_the_batch_processor_allows_is_told() => RunAsync(Tenant, async () =>
    {
        await SendAsync("a");
        var refused = await SendAsync("b");
        var known = await SendAsync("a");

        Assert.Equal((400, 200), (refused.Status, known.Status));
        Assert.Contains("raise metadata_cardinality_limit", refused.Detail);
        Assert.DoesNotContain(_spool.Journal, fragment => fragment.Key.Tenant != "a");
    }, batch: "metadata_keys = ['tenant']; metadata_cardinality_limit = 1");

    [Fact]
    public Task The_sender_of_a_value_that_is_too_long_is_told() => RunAsync(Tenant, async () =>
    {
        var answer = await SendAsync(new string('a', PassedValue.LengthMax + 1));

        Assert.Equal(
            (400, "the header tenant must have at most 150 printable ASCII characters"),
            (answer.Status, answer.Detail));
        Assert.Empty(_spool.Journal);
        Assert.Contains("reason=\"tenant_refused\"} 1", _exporting.Metrics.Render());
    }, batch: "metadata_keys = ['tenant']");

    [Fact]
    public async Task One_value_more_than_an_exporter_has_lanes_for_is_refused()
    {
        await using var delivery = await StartDeliveryAsync();
        await delivery.ApplyAsync("otelcol.exporter.otlp.t.logs", new()
        {
            Passed = new PassedValue("tenant"), TenantsMax = 2,
            Endpoints = [new() { Name = "e", Host = "e", Client = new OtlpEndpoint(OtlpSignal.Logs) }],
        });
        using var inlet = delivery.TelemetryReceiverOf("otelcol.exporter.otlp.t.logs").Open();
        var requests = "abca".Select(tenant => MetadataOf(("tenant", $"{tenant}"))).ToList();

        foreach (var request in requests)
        {
            var batch = TelemetryText.Batch(OtlpSignal.Logs, "{}");
            batch.Metadata = request;
            await inlet.SendAsync(batch, default);
        }

        Assert.Equal(
            [null, null, "the header tenant already has 2 other values: use one of them", null],
            requests.Select(request => request.Refusal));
    }

    [Fact]
    [Provokes("destination.too_many_headers")]
    public async Task An_exporter_at_its_limit_of_values_is_degraded()
    {
        await using var delivery = await StartDeliveryAsync();
        await using var exporter =
            new OtlpExporterComponent<OtlpHttpOptions>(_exporting, delivery, _ => new OtlpEndpoint(OtlpSignal.Logs));
        object options = TelemetryText.Load<OtlpHttpOptions>(
            "client { endpoint = 'http://127.0.0.1:1'; auth = otelcol.auth.headers.a.handler }",
            $"otelcol.auth.headers {{ {Tenant}; }}");
        await exporter.ApplyAsync(options, default);
        using var inlet = exporter.Open();
        using var stop = new CancellationTokenSource();

        for (var tenant = 0; tenant <= PassedValue.ValuesMax; tenant++)
        {
            var batch = TelemetryText.Batch(OtlpSignal.Logs, "{}");
            batch.Metadata = MetadataOf(("tenant", $"{tenant}"));
            await inlet.SendAsync(batch, default);
        }

        var running = exporter.RunAsync(stop.Token);
        await _exporting.UntilCodesAsync("destination.too_many_headers");
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    [Fact]
    public void Headers_with_secrets_are_not_kept()
    {
        var request = new DefaultHttpContext().Request;
        foreach (var name in (string[])["Authorization", "Cookie", "X-Api-Key", "X-Door", "Tenant"])
            request.Headers[name] = "value";
        var door = TelemetryText.Load<BearerHandlerOptions>("token = 'value'; header = 'x-door'").ToHandler();

        var kept = RequestHeaders.Keep(request, hasHeaders: true, new ListenerAccess(door));

        Assert.Equal(["Tenant"], kept!.Headers.Keys);
    }

    [Fact]
    public async Task The_same_bytes_are_a_repetition_only_for_the_same_tenant()
    {
        var waiting = new HeldTelemetry();
        Options = TelemetryText.Load<OtlpReceiverOptions>(
            "http { endpoint = '127.0.0.1:0'; include_metadata = true; write_timeout = '100ms' }");
        await StartAsync(TelemetryText.To(waiting));

        // None becomes durable, so each is put off, and remembered for its repetition.
        foreach (var tenant in (string[])["a", "a", "b"])
        {
            var attempts = 0;
            do Assert.Equal(503, (await SendAsync(tenant)).Status);
            while (!waiting.Tenants.Contains(tenant) && ++attempts < 100); // a busy node may withdraw it
        }

        Assert.Equal(["a", "b"], waiting.Tenants);
    }

    private static RequestMetadata MetadataOf((string Name, string Value) header) =>
        new(new Dictionary<string, string> { [header.Name] = header.Value }, "");

    private async Task<NodeDelivery> StartDeliveryAsync()
    {
        var delivery = new NodeDelivery(_spool, new LabelSets(), _exporting.Events, _exporting.Time, new Random(1));
        await delivery.StartAsync(default);
        return delivery;
    }

    /// <param name="batch">The arguments of a batch processor on the way; null: there is none.</param>
    private async Task RunAsync(
        string headers, Func<Task> use, string receiver = Both, string? batch = null, bool isGrpc = false)
    {
        await using var server = _server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.Headers["grpc-status"] = "0";
            _signals.Raise();
            return Task.CompletedTask;
        }, isHttp2: isGrpc);
        await using var delivery = await StartDeliveryAsync();
        await using IComponent exporter = isGrpc
            ? new OtlpExporterComponent<OtlpGrpcOptions>(_exporting, delivery, to => new OtlpGrpcClient(to, Time))
            : new OtlpExporterComponent<OtlpHttpOptions>(_exporting, delivery, to => new OtlpHttpClient(to, Time));
        var client = $"client {{ endpoint = 'http://127.0.0.1:{server.Port}'; headers = {{ Team = 'own' }}; "
            + "auth = otelcol.auth.headers.a.handler }";
        var handler = $"otelcol.auth.headers {{ {headers}; }}";
        await exporter.ApplyAsync(isGrpc ? TelemetryText.Load<OtlpGrpcOptions>(client, handler)
            : TelemetryText.Load<OtlpHttpOptions>(client, handler), default);
        var output = TelemetryText.To((ITelemetryReceiver)exporter);
        await using var processor = new ProcessorComponent<BatchOptions>(new RecordingHost("batch"));
        object batching = TelemetryText.Load<BatchOptions>(batch ?? "") with { Output = output };
        await processor.ApplyAsync(batching, default);
        Options = TelemetryText.Load<OtlpReceiverOptions>(
            receiver, "otelcol.auth.basic { username = 'ann'; password = 'open' }");
        await StartAsync(batch is null ? output : TelemetryText.To(processor));
        await use();
        await StopAsync();
    }

    /// <summary>Sends one log record, always the same.</summary>
    /// <param name="tenant">"" for none.</param>
    private async Task<PushAnswer> SendAsync(string tenant, bool isGrpc = false)
    {
        var headers = new Dictionary<string, string>
        {
            ["Authorization"] = $"Basic {Convert.ToBase64String("ann:open"u8)}",
            ["X-Request-Id"] = Guid.NewGuid().ToString(),
        };
        if (tenant.Length > 0) headers["tenant"] = tenant;
        var options = OptionsOf((isGrpc ? Status.Grpc : Status.Http)!, isGrpc, OtlpSignal.Logs, OtlpCompression.None)
            with { Headers = headers };
        using IPlainPushClient client = isGrpc ? new OtlpGrpcClient(options, Time) : new OtlpHttpClient(options, Time);
        return await client.PushPlainAsync([TelemetryText.Request(OtlpSignal.Logs, "{}")], "", default);
    }

    /// <returns>The values of these headers in each request, sorted.</returns>
    private async Task<string[]> SeenAsync(int requests, params string[] names)
    {
        await _signals.UntilAsync($"{requests} requests", () => _server.Seen.Count == requests);
        var values = _server.Seen.Select(seen => string.Join('|', names.Select(name => $"{seen.Headers[name]}")));
        return [.. values.Order()];
    }

    /// <summary>Keeps each batch, so that its position never becomes durable.</summary>
    private sealed class HeldTelemetry : ITelemetryReceiver, ITelemetryInlet
    {
        private readonly ConcurrentQueue<string> _tenants = new();

        public IReadOnlyList<string> Tenants => [.. _tenants];

        public IInlet<TelemetryBatch> Open() => this;

        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            _tenants.Enqueue(batch.Metadata!.Headers["tenant"]);
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
            // Nothing is let go.
        }
    }
}
