using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using Weir.Bench.Throughput;

namespace Weir.Bench.Rate;

/// <summary>Senders of RFC 5424 messages. Each has a TCP connection to every measured process.</summary>
internal sealed class SyslogSources(int count) : ISources
{
    private readonly Dictionary<IPEndPoint, TcpClient[]> _senders = [];

    /// <summary>Each process gets its own port.</summary>
    public string Configuration(string receiver)
    {
        var address = new IPEndPoint(IPAddress.Loopback, Broker.FreePort());
        _senders.Add(address, [.. Enumerable.Range(0, count).Select(_ => new TcpClient { NoDelay = true })]);
        return $$"""
            loki.source.syslog "rate" {
            	forward_to = [{{receiver}}]

            	listener {
            		address = "{{address}}"
            		labels  = { job = "bench" }
            	}
            }

            """;
    }

    public async Task ReadByAsync(int processes)
    {
        while (_senders.Keys.Except(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()).Any())
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        foreach (var (address, senders) in _senders)
            foreach (var sender in senders) await sender.ConnectAsync(address);
    }

    public void Write(int source, ReadOnlySpan<byte> lines)
    {
        // Octet counting (RFC 6587): the length precedes the message, which has no newline.
        var header = $"<14>1 {TimeProvider.System.GetUtcNow():s}Z host{source} shop - - - ";
        byte[] frame = [.. Encoding.ASCII.GetBytes($"{header.Length + lines.Length - 1} {header}"), .. lines[..^1]];
        foreach (var senders in _senders.Values) senders[source].Client.Send(frame);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var sender in _senders.Values.SelectMany(senders => senders)) sender.Dispose();
        return ValueTask.CompletedTask;
    }
}
