using System.Buffers.Binary;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.Operate.Configuration;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>The block <c>http2</c> of the sources that take pushes, from its text to the frames.</summary>
public sealed class ListenerHttp2Tests : IAsyncLifetime
{
    private const byte WindowUpdate = 8;

    private readonly ConfiguredGraph _graph = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    [Theory]
    [InlineData("enabled = true", 2, true)]
    [InlineData("enabled = true", 1, true)]
    [InlineData("max_concurrent_streams = 7", 2, false)]
    [InlineData("enabled = true\n max_concurrent_streams = 0\n max_decoder_header_table_size = 0\n"
        + "ping_timeout = \"0s\"\n max_read_frame_size = 1\n max_upload_buffer_per_connection = 1\n"
        + "max_upload_buffer_per_stream = 1\n max_encoder_header_table_size = 1\n permit_prohibited_ciphers = true",
        2, true)]
    public async Task Lines_come_over_http2_where_it_is_enabled(string http2, int version, bool isTaken)
    {
        using var client = new HttpClient
        {
            BaseAddress = await ListenAsync(http2),
            DefaultRequestVersion = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var push = new StringContent(
            """{"streams":[{"stream":{"app":"a"},"values":[["5","line"]]}]}""", Encoding.UTF8, "application/json");

        var failure = await Record.ExceptionAsync(() => client.PostAsync("/loki/api/v1/push", push));

        Assert.Equal(isTaken, failure is null);
        Assert.Equal(isTaken ? ["line"] : [], _graph.Receiver.Lines);
    }

    [Theory]
    [InlineData("max_decoder_header_table_size = 8192", 1, 8192)]
    [InlineData("max_concurrent_streams = 7", 3, 7)]
    [InlineData("max_upload_buffer_per_stream = 70000", 4, 70000)]
    [InlineData("max_read_frame_size = 20000", 5, 20000)]
    public async Task A_client_is_told_the_limits(string limit, int setting, int value)
    {
        using var peer = await Http2Peer.ConnectAsync(await ListenAsync($"enabled = true\n{limit}"));

        var settings = (await peer.NextAsync(Http2Peer.Settings))!.Chunk(6)
            .ToDictionary(one => (int)one[1], one => BinaryPrimitives.ReadInt32BigEndian(one.AsSpan(2)));

        Assert.Equal(value, settings[setting]);
    }

    [Fact]
    public async Task A_client_is_told_how_much_its_connection_may_send_ahead()
    {
        using var peer = await Http2Peer.ConnectAsync(
            await ListenAsync("enabled = true\n max_upload_buffer_per_connection = 70000"));

        Assert.Equal(70000 - 65535, BinaryPrimitives.ReadInt32BigEndian(await peer.NextAsync(WindowUpdate)));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_silent_client_is_pinged_and_then_closed()
    {
        const string Pings = "enabled = true\n read_idle_timeout = \"1s\"\n ping_timeout = \"1s\"";
        using var peer = await Http2Peer.ConnectAsync(await ListenAsync(Pings));

        Assert.NotNull(await peer.NextAsync(Http2Peer.Ping));
        await peer.EndedAsync();

        // The server has a clock of its own, by which the default would close the connection too.
        var limits = new Http2Limits();
        ListenerSettings.Of(ComponentText.Read<ApiSourceOptions>(Source(Pings, "[]"))).SetHttp2!(limits);
        Assert.Equal(TimeSpan.FromSeconds(1), limits.KeepAlivePingTimeout);
    }

    [Theory]
    [InlineData("idle_timeout = \"1m\"")]
    [InlineData("write_byte_timeout = \"1m\"")]
    [InlineData("max_handlers = 3")]
    public void A_limit_that_has_no_effect_loads_with_a_warning(string limit)
    {
        var read = _graph.Read(Source($"enabled = true\n{limit}"));

        Assert.Empty(read.Errors);
        Assert.Contains(read.Findings, finding => finding.Message.Contains(limit.Split(' ')[0]));
    }

    private static string Source(string http2, string receivers = "[OUT]") => $$"""
        loki.source.api "s" {
          forward_to = {{receivers}}
          http {
            listen_address = "127.0.0.1"
            listen_port    = 0
            http2 {
              {{http2}}
            }
          }
        }
        """;

    private async Task<Uri> ListenAsync(string http2)
    {
        await _graph.LoadAsync(Source(http2));
        await _graph.HealthAsync("loki.source.api.s", "listens");
        return ((ApiStatus)_graph["loki.source.api.s"].Status!).Address!;
    }
}
