using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of syslog and GELF.</summary>
[Trait("Kind", "Slow")]
public sealed class SyslogMatrixTests : ReceiverTrial
{
    [Theory]
    [InlineData("tcp")]
    [InlineData("udp")]
    [InlineData("gelf")]
    public Task A_port_in_use(string protocol) => CheckPortInUseAsync(Source(protocol), TypeOf(protocol));

    [Fact]
    [Provokes("listener.address_unavailable")]
    public async Task An_address_that_this_host_does_not_have()
    {
        await StartAsync(Source("tcp").Replace("127.0.0.1", "192.0.2.77", StringComparison.Ordinal) + Pipeline());
        await ExpectProblemsAsync("listener.address_unavailable");

        await ReloadAsync(Source("tcp") + Pipeline());
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task An_absent_certificate_and_then_a_sender_without_TLS()
    {
        await StartAsync(Source("tcp", $"tls_config {{\n{Tls}\n}}") + Pipeline());
        await ExpectProblemsAsync("listener.credentials_unusable");
        WriteCertificate();
        await ExpectHealthyAsync();

        await CheckFailedHandshakesAsync();
    }

    [Fact]
    [Provokes("listener.too_many_connections")]
    public async Task Too_many_connections()
    {
        await ListenAsync(Source("tcp"));
        var senders = Enumerable.Range(0, Weir.Node.Collect.Sources.Syslog.TcpListener.ConnectionsMax + 1)
            .Select(_ => Connect("tcp")).ToList();
        await Task.WhenAny(senders.Select(sender => sender.ReceiveAsync(new byte[1]))).WaitAsync(Signals.Patience);
        senders.ForEach(sender => sender.Dispose());

        await ExpectProblemsAsync("listener.too_many_connections");
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("tcp", Slow, 150)]
    [InlineData("tcp", Stuck, 0)]
    [InlineData("udp", Slow, 100)]
    [InlineData("gelf", Stuck, 0)]
    public async Task A_pipeline_that_is_slow_or_hangs(string protocol, string rate, int linesEachStep)
    {
        await ListenAsync(Source(protocol), rate);
        using var sender = Connect(protocol);
        await WriteAsync(sender, protocol, 3);
        EachStep = () => WriteAsync(sender, protocol, linesEachStep);
        await ExpectProblemsAsync("source.lagging");

        StopSending();
        await ReloadAsync(Source(protocol) + Pipeline());
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("udp")]
    public async Task A_malformed_message_arrives_and_quiet_or_busy_senders_raise_no_alarm(string protocol)
    {
        await ListenAsync(Source(protocol, "idle_timeout = \"24h\""));
        using var sender = Connect(protocol);
        await sender.SendAsync("<13>not syslog\n"u8.ToArray());
        await ExpectLineAsync("not syslog");
        await StayHealthyAsync(Long);

        EachStep = () => WriteAsync(sender, protocol, 20);
        await StayHealthyAsync(Long);
        await ExpectContactAsync();
    }

    [Fact]
    [Provokes("loss.incomplete")]
    public async Task A_message_that_lacks_a_chunk_is_a_loss()
    {
        await ListenAsync(Source("gelf"));
        using var sender = Connect("gelf");
        byte[] firstOfTwo = [0x1e, 0x0f, .. "12345678"u8, 0, 2, (byte)'{'];

        await sender.SendAsync(firstOfTwo);

        await ExpectProblemsAsync("loss.incomplete");
    }

    [Fact]
    [Provokes("loss.udp_overflow")]
    public async Task Datagrams_that_overflow_behind_a_stuck_pipeline_are_a_loss()
    {
        await ListenAsync(Source("gelf"), Stuck);
        using var sender = Connect("gelf");
        var message = Encoding.UTF8.GetBytes($$"""{"short_message":"{{new string('x', 60_000)}}"}""");

        EachStep = async () =>
        {
            for (var i = 0; i < 50; i++) await sender.SendAsync(message);
        };

        await ExpectProblemsAsync("source.lagging", "loss.udp_overflow");
        await ReloadAsync(Source("gelf") + Pipeline());
    }

    private static SocketType TypeOf(string protocol) => protocol == "tcp" ? SocketType.Stream : SocketType.Dgram;

    private static async Task WriteAsync(Socket sender, string protocol, int lines)
    {
        var line = protocol == "gelf" ? """{"short_message":"a line"}""" : "<13>1 - host app - - - a line\n";
        for (var i = 0; i < lines; i++) await sender.SendAsync(Encoding.UTF8.GetBytes(line));
    }

    private Socket Connect(string protocol)
    {
        var socket = new Socket(AddressFamily.InterNetwork, TypeOf(protocol), ProtocolType.Unspecified);
        socket.Connect(IPAddress.Loopback, Port);
        return socket;
    }

    private string Source(string protocol, string more = "") => protocol == "gelf"
        ? $"loki.source.gelf \"s\" {{\nlisten_address = \"127.0.0.1:{Port}\"\n{Forward}\n}}"
        : $$"""
            loki.source.syslog "s" {
              listener {
                address  = "127.0.0.1:{{Port}}"
                protocol = "{{protocol}}"
                labels   = {job = "s"}
                {{more}}
              }
              {{Forward}}
            }
            """;
}
