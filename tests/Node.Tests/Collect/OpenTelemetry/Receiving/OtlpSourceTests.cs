using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Google.Protobuf;
using Weir.Node.Collect.Kubernetes.Attributes;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Deliver.Otlp;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Receiving;

/// <summary>The receiver of OTLP behind real sockets, and Weir's own clients before it.</summary>
public sealed class OtlpSourceTests : OtlpTrial
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Invalid_unicode_is_replaced_and_costs_no_record(bool isJson)
    {
        await StartAsync();
        var json = """
            {"resourceLogs":[{"scopeLogs":[{"logRecords":[{"severityText":"T?r"},{"severityText":"ok"}]}]}]}
            """u8.ToArray();
        var converter = new OtlpJson();
        Assert.True(converter.TryConvert(OtlpSignal.Logs, json, out _));
        var body = isJson ? json : converter.Request.ToArray();
        body[body.AsSpan().IndexOf("T?r"u8) + 1] = 0xfc;

        using var answer = await PostAsync("/v1/logs", body, isJson ? "application/json" : Protobuf);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(["T\ufffdr", "ok"], Receiver.Records.Select(record => record.SeverityText));
        Assert.Equal(1, Host.Metrics.Sum("weir_otlp_repaired_requests_total"));
    }

    [Theory]
    [InlineData("""{"resourceSpans":[{"scopeSpans":[{"spans":[{}]}]}]}""", "application/json", 1)]
    [InlineData("""{"resourceLogs":[]}""", "application/json", 0)]
    [InlineData("""{"later":1,"resourceLogs":[{"scopeLogs":[{"logRecords":[{}]}]}]}""", "application/json", 0)]
    [InlineData("\u0012\u0001x", Protobuf, 1)]
    [InlineData("", Protobuf, 0)]
    public async Task A_request_with_only_unknown_fields_is_counted(string body, string type, int expected)
    {
        await StartAsync();

        using var answer = await PostAsync("/v1/logs", Encoding.UTF8.GetBytes(body), type);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(expected, Host.Metrics.Sum("weir_receiver_unrecognized_requests_total"));
    }

    [Fact]
    public async Task JSON_is_taken_and_answered_with_JSON()
    {
        await StartAsync();
        const string Body = """
            {"resourceSpans":[{"scopeSpans":[{"spans":[{"name":"a","spanId":"0102030405060708"}]}]}]}
            """;

        using var answer = await PostAsync("/v1/traces", Encoding.UTF8.GetBytes(Body), "application/json");

        Assert.Equal("""{"partialSuccess":{}}""", await answer.Content.ReadAsStringAsync());
        Assert.Equal("a", Assert.Single(Receiver.Spans).Name);
    }

    [Theory]
    [InlineData("/v1/logs", "text/plain", HttpStatusCode.UnsupportedMediaType)]
    [InlineData("/v1/log", Protobuf, HttpStatusCode.NotFound)]
    [InlineData("/v1/logs", Protobuf, HttpStatusCode.BadRequest)]
    [InlineData("/v1/logs", "application/json; charset=utf-8", HttpStatusCode.BadRequest)]
    public async Task What_is_no_request_gets_the_status_for_it(string path, string type, HttpStatusCode status)
    {
        await StartAsync();

        using var answer = await PostAsync(path, [0x0a, 9, 1], type);

        Assert.Equal(status, answer.StatusCode);
        Assert.Empty(Receiver.Records);
    }

    [Fact]
    public async Task A_listener_with_authentication_takes_nothing_without_it()
    {
        var handler = new BearerHandlerOptions { Token = new("s3cret") }.ToHandler();
        Options = Options with { Http = Options.Http! with { Authentication = handler } };
        await StartAsync();

        using var refused = await PostAsync("/v1/logs", Logs.ToByteArray(), Protobuf);
        Client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "s3cret");
        using var taken = await PostAsync("/v1/logs", Logs.ToByteArray(), Protobuf);

        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        Assert.Equal(HttpStatusCode.OK, taken.StatusCode);
    }

    [Theory]
    [InlineData(true, OtlpCompression.None)]
    [InlineData(true, OtlpCompression.Gzip)]
    [InlineData(false, OtlpCompression.Gzip)]
    [InlineData(false, OtlpCompression.Zlib)]
    public async Task Every_signal_goes_from_client_to_receiver_whole(bool isGrpc, OtlpCompression compression)
    {
        await StartAsync();
        var random = new Random(7);

        foreach (var signal in Enum.GetValues<OtlpSignal>())
        {
            var request = RandomTelemetry.Request(random, (byte)signal);
            using var client = ClientOf(isGrpc, signal, compression);
            var answer = await client.PushAsync([Block(request.ToByteArray())], "", default);

            Assert.Equal((PushOutcome.Answered, 200, ""), (answer.Outcome, answer.Status, answer.Detail));
        }

        random = new Random(7);
        Assert.Equal([RandomTelemetry.Logs(random)], Receiver.All<LogsRequest>());
        Assert.Equal([RandomTelemetry.Metrics(random)], Receiver.All<MetricsRequest>());
        Assert.Equal([RandomTelemetry.Traces(random)], Receiver.All<TracesRequest>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Processors_see_the_address_that_a_request_came_from(bool isGrpc)
    {
        var processor = new KubernetesAttributes(
            new RecordingHost("otelcol.processor.k8sattributes.t"), _ => throw new UnreachableException());
        await processor.ApplyAsync((object)new KubernetesAttributesOptions
        {
            IsPassthrough = true, Output = new TelemetryOutputOptions { Logs = [Receiver] },
        }, default);
        await StartAsync(new TelemetryOutputOptions { Logs = [processor] });

        using var client = ClientOf(isGrpc, OtlpSignal.Logs, OtlpCompression.None);
        await client.PushAsync([Block(Logs.ToByteArray())], "", default);

        Assert.All(Receiver.All<LogsRequest>()[0].ResourceLogs, records => Assert.Equal(
            "127.0.0.1", records.Resource.Attributes.Single(one => one.Key == "k8s.pod.ip").Value.StringValue));
    }

    [Fact]
    public async Task A_gRPC_message_above_the_limit_is_told_apart_from_a_busy_receiver()
    {
        Options = Options with { Grpc = Options.Grpc! with { MessageSizeMax = new(1024) } };
        await StartAsync();
        using var client = ClientOf(isGrpc: true, OtlpSignal.Logs, OtlpCompression.None);

        var answer = await client.PushAsync([Block(new byte[2000])], "", default);

        Assert.Equal(413, answer.Status);
    }

    [Fact]
    public async Task A_gRPC_client_at_the_port_for_HTTP_is_told_so_and_counted()
    {
        await StartAsync();
        using var client = new OtlpGrpcClient(
            OptionsOf(Status.Http!, isGrpc: true, OtlpSignal.Logs, OtlpCompression.None), TimeProvider.System);

        var answer = await client.PushAsync([Block(Logs.ToByteArray())], "", default);

        Assert.Equal(404, answer.Status);
        Assert.Contains("gRPC uses a separate port", answer.Detail);
        Assert.Equal(1, Host.Metrics.Sum("weir_otlp_answers_total"));
    }

    [Fact]
    public async Task The_same_bytes_after_a_normal_stop_are_another_request()
    {
        for (var run = 0; run < 2; run++)
        {
            await StartAsync();
            using var answer = await PostAsync("/v1/logs", Logs.ToByteArray(), Protobuf);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            await StopAsync();
        }

        Assert.Equal([Logs, Logs], Receiver.All<LogsRequest>());
    }

    [Fact]
    public async Task A_signal_that_nobody_wants_is_unimplemented()
    {
        await StartAsync(new TelemetryOutputOptions { Logs = [Receiver] });
        using var grpc = ClientOf(isGrpc: true, OtlpSignal.Traces, OtlpCompression.None);

        var answer = await grpc.PushAsync([Block([])], "", default);
        using var http = await PostAsync("/v1/traces", [], Protobuf);

        Assert.Equal(404, answer.Status);
        Assert.Equal(HttpStatusCode.NotFound, http.StatusCode);
    }

    [Theory]
    [InlineData("5S", 5000)]
    [InlineData("100m", 100)]
    [InlineData("1H", 3_600_000)]
    [InlineData("99999999H", 86_400_000)]
    [InlineData("", null)]
    [InlineData("5", null)]
    [InlineData("-5S", null)]
    [InlineData("5x", null)]
    public void A_timeout_is_read_with_its_unit(string header, int? milliseconds) => Assert.Equal(
        milliseconds is { } number ? TimeSpan.FromMilliseconds(number) : null, GrpcRoutes.TimeoutOf(header));
}
