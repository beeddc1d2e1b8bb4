using System.Net.Sockets;
using System.Text;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>What is delivered as it came: wrong framing, messages without an end, and long ones.</summary>
public sealed class RawMessageTests : SyslogSourceRig
{
    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: x\r\n\r\n<13>1 - - - - - - a\n", "GET / HTTP/1.1|Host: x|a")]
    [InlineData("5 <13>1 - - - - - - a\n22 <13>1 - - - - - - line", "<13>1|- - - - - - a|line")]
    [InlineData("90 <13>1 - - - - - - a", "90 <13>1 - - - - - - a")]
    [InlineData("999999999 <13>1 - - - - - - a", "<13>1 - - - - - - a")]
    [InlineData("<13>1 - - - - - - a\0<13>1 - - - - - - b\0c", "a|b|c")]
    [InlineData("\u0016\u0003\u0001\u00ff", "\u0016\u0003\u0001\ufffd")]
    [InlineData("17", "17")]
    public async Task What_has_wrong_framing_or_no_end_is_delivered_as_it_came(string stream, string expected)
    {
        var port = await StartAsync(Tcp);
        var lines = expected.Split('|');

        await SendTcpAsync(port, stream, Encoding.Latin1);

        Assert.Equal(lines, await Receiver.LinesAsync(lines.Length));
        Assert.Contains(
            Receiver.Entries, entry => entry.Metadata.StartsWith("parse_error=", StringComparison.Ordinal));
        Assert.All(Receiver.Entries, entry => Assert.Equal("""{job="syslog"}""", entry.Stream));
    }

    [Fact]
    public async Task A_message_without_an_end_is_delivered_when_its_connection_is_closed_for_silence_or_breaks()
    {
        var port = await StartAsync(Tcp with { IdleTimeout = TimeSpan.FromMilliseconds(200) });
        using var silent = new TcpClient("127.0.0.1", port);
        using var broken = new TcpClient("127.0.0.1", port) { LingerState = new LingerOption(true, 0) };

        await broken.GetStream().WriteAsync("<13>1 - - - - - - whole\n<13>1 - - - - - - broken"u8.ToArray());
        await Receiver.LinesAsync(1);
        broken.Close();
        await silent.GetStream().WriteAsync("30 <13>1 - - - - - - silent"u8.ToArray());
        await Receiver.LinesAsync(3);

        Assert.Equal(["broken", "whole", "30 <13>1 - - - - - - silent"],
            Receiver.Lines.OrderBy(line => line.Length + (line == "broken" ? -2 : 0)));
    }

    [Fact]
    public async Task A_message_without_an_end_is_delivered_when_the_source_stops()
    {
        var port = await StartAsync(Tcp);
        using var sender = new TcpClient("127.0.0.1", port);
        await sender.GetStream().WriteAsync("<13>1 - - - - - - whole\n<13>1 - - - - - - begun"u8.ToArray());
        await Receiver.LinesAsync(1);

        await Stop.CancelAsync();

        Assert.Equal(["whole", "begun"], await Receiver.LinesAsync(2));
    }

    [Fact]
    public async Task A_message_of_16_MiB_that_never_ends_takes_no_more_memory_than_its_limit()
    {
        var port = await StartAsync(Tcp);
        using var sender = new TcpClient("127.0.0.1", port);
        var text = new byte[16 * 1024 * 1024];
        Array.Fill(text, (byte)'x');

        await sender.GetStream().WriteAsync(text);
        sender.Close();
        var lines = await Receiver.LinesAsync(text.Length / 8192);

        Assert.Equal(text.Length, lines.Sum(line => line.Length));
        Assert.All(lines, line => Assert.True(line.Length <= 8192));
        Assert.Equal(1, Host.Metrics.Sum("weir_source_syslog_raw_messages_total"));
    }

    [Theory]
    [InlineData("what", "what", "no priority")]
    [InlineData("<13>1 - - - - - - 0123456789012345678901234567890123456789",
        "<13>1 - - - - - - 012345678901|2345678901234567890123456789", "max_message_length")]
    [InlineData("9 <13>1", "9 <13>1", "before the length")]
    [InlineData("40 <13>1 - - - - - - 01234567890\u00e9456789012",
        "<13>1 - - - - - - 01234567890|\u00e9456789012", "max_message_length")]
    public async Task Datagrams_that_are_malformed_or_too_long_are_delivered_as_they_came(
        string datagram, string expected, string fault)
    {
        var port = await StartAsync(Udp with { MessageBytesMax = 30 });
        var lines = expected.Split('|');

        await SendUdpAsync(port, datagram);

        Assert.Equal(lines, await Receiver.LinesAsync(lines.Length));
        Assert.All(Receiver.Entries, entry => Assert.Contains(fault, entry.Metadata));
    }
}
