using System.Net;
using Weir.Protocol.Otlp;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of <c>otelcol.receiver.otlp</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class OtlpMatrixTests : ReceiverTrial
{
    /// <summary>In protobuf: a request with one log record whose body is "x".</summary>
    private const string Valid = "0A09120712052A030A0178";

    private const string Truncated = "0A09", UnknownField = "7801";

    [Theory]
    [InlineData("grpc")]
    [InlineData("http")]
    public Task A_port_in_use(string protocol) => CheckPortInUseAsync(Source(protocol));

    [Fact]
    public async Task An_HTTP_sender_on_the_gRPC_port()
    {
        await ListenAsync(Source("grpc"));

        await CheckFailedHandshakesAsync();
    }

    [Theory]
    [InlineData("grpc", Valid, "old", "listener.unauthorized")]
    [InlineData("grpc", Truncated, "key", "listener.malformed")]
    [InlineData("http", Valid, "old", "listener.unauthorized")]
    [InlineData("http", UnknownField, "key", "listener.malformed")]
    public async Task A_sender_that_begins_to_fail(string protocol, string request, string token, string code)
    {
        await ListenAsync(Source(protocol));
        await ExportAsync(protocol, Valid);

        EachStep = () => ExportAsync(protocol, request, token);
        await ExpectProblemsAsync(code);

        EachStep = () => ExportAsync(protocol, Valid);
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("grpc", Slow, 150)]
    [InlineData("http", Stuck, 3)]
    public async Task A_pipeline_that_is_slow_or_hangs(string protocol, string rate, int lines)
    {
        await ListenAsync(Source(protocol), rate);
        KeepSending(() => ExportAsync(protocol, string.Concat(Enumerable.Repeat(Valid, lines))));
        await ExpectProblemsAsync("source.lagging");

        StopSending();
        await ReloadAsync(Source(protocol) + Pipeline());
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task Health_probes_a_busy_sender_and_its_unwanted_signals_raise_no_alarm()
    {
        await ListenAsync(Source("grpc"));
        EachStep = () => ExportAsync("grpc", "", path: "/grpc.health.v1.Health/Check");
        await StayHealthyAsync(Long);
        EachStep = () => ExportAsync("grpc", Valid);
        await StayHealthyAsync(Long);
        EachStep = () => ExportAsync("grpc", "", path: OtlpServices.Metrics);
        await StayHealthyAsync(Long);

        await ExpectLineAsync("x");
        await ExpectContactAsync();
    }

    private Task ExportAsync(string protocol, string hex, string token = "key", string? path = null)
    {
        var isGrpc = protocol == "grpc";
        var content = new ByteArrayContent(Convert.FromHexString(isGrpc ? $"00{hex.Length / 2:X8}{hex}" : hex));
        content.Headers.ContentType = new(isGrpc ? "application/grpc" : "application/x-protobuf");
        return isGrpc ? SendAsync(path ?? OtlpServices.Logs, content, token, HttpVersion.Version20)
            : SendAsync("/v1/logs", content, token, HttpVersion.Version11);
    }

    private string Source(string protocol) => $$"""
        otelcol.auth.bearer "a" { token = "key" }
        otelcol.exporter.loki "l" { {{Forward}} }
        otelcol.receiver.otlp "s" {
          {{protocol}} {
            endpoint = "127.0.0.1:{{Port}}"
            auth     = otelcol.auth.bearer.a.handler
          }
          output { logs = [otelcol.exporter.loki.l.input] }
        }
        """;
}
