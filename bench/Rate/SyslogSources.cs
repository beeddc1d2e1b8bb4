using System.Buffers;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using Weir.Bench.Throughput;

namespace Weir.Bench.Rate;

/// <summary>Senders of RFC 5424 messages. Each has a socket for every measured process.</summary>
internal sealed class SyslogSources(int count, bool isUdp) : ISources
{
    private readonly Dictionary<IPEndPoint, Socket[]> _senders = [];
    private readonly ArrayBufferWriter<byte> _frames = new();

    /// <summary>Each process gets its own port.</summary>
    public string Configuration(string receiver)
    {
        var address = new IPEndPoint(IPAddress.Loopback, Broker.FreePort());
        _senders.Add(address, [.. Enumerable.Range(0, count).Select(_ => CreateSocket())]);
        return $$"""
            loki.source.syslog "rate" {
            	forward_to = [{{receiver}}]

            	listener {
            		address  = "{{address}}"
            		protocol = "{{(isUdp ? "udp" : "tcp")}}"
            		labels   = { job = "bench" }
            	}
            }

            """;
    }

    public async Task ReadByAsync(int processes)
    {
        var host = IPGlobalProperties.GetIPGlobalProperties();
        while (_senders.Keys.Except(isUdp ? host.GetActiveUdpListeners() : host.GetActiveTcpListeners()).Any())
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        foreach (var (address, senders) in _senders)
            foreach (var sender in senders) await sender.ConnectAsync(address);
    }

    public void Write(int source, ReadOnlySpan<byte> lines)
    {
        var header = Encoding.ASCII.GetBytes($"<14>1 {TimeProvider.System.GetUtcNow():s}Z host{source} shop - - - ");
        _frames.ResetWrittenCount();
        for (int length; (length = lines.IndexOf((byte)'\n')) >= 0; lines = lines[(length + 1)..])
        {
            // Octet counting (RFC 6587): the length precedes the message, which has no newline.
            if (!isUdp) _frames.Write(Encoding.ASCII.GetBytes($"{header.Length + length} ").AsSpan());
            _frames.Write(header.AsSpan());
            _frames.Write(lines[..length]);
        }

        foreach (var senders in _senders.Values) senders[source].Send(_frames.WrittenSpan);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var sender in _senders.Values.SelectMany(senders => senders)) sender.Dispose();
        return ValueTask.CompletedTask;
    }

    private Socket CreateSocket() => isUdp
        ? new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
        : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
}
