using System.Text;
using Weir.Protocol.Syslog;

namespace Weir.Protocol.Tests.Syslog;

public sealed class SyslogDatagramTests
{
    private static readonly string[] Pieces = ["a", " <13>1 ", "\n<", "\n<192>1 ", "\n<>", "\n at", "\n<13"];

    [Theory]
    [InlineData("<13>Jan  8 07:00:00 h dump: oops\n<4>[1.2] Call Trace:", 1)]
    [InlineData("<13>Jan  8 07:00:00 h dump: oops\n<4>Call Trace:\n<13>Jan  8 07:00:01 h a: two", 2)]
    [InlineData("<13>dump: oops\n<4>[    1.200000] Call Trace:", 1)]
    [InlineData("<13>1 - - - - - - oops\n<3>1 disk failed", 1)]
    [InlineData("<13>Jan  8 07:00:00 h a: one\n<13>2024-01-08T07:00:00Z h a: two", 2)]
    [InlineData("<189>7: r1: *Jan  8 07:00:00.1: %A: one\n<189>8: r1: *Jan  8 07:00:00.2: %A: two", 2)]
    [InlineData("<13>a: one\n<13>[main] two", 2)]
    public void A_quoted_priority_starts_no_message(string text, int expected)
    {
        ReadOnlySpan<byte> datagram = Encoding.UTF8.GetBytes(text);
        var count = 0;

        for (; !datagram.IsEmpty; count++) SyslogDatagram.TakeMessage(ref datagram, hasVersion: false);

        Assert.Equal(expected, count);
    }

    [Fact]
    public void Joined_messages_come_apart_as_they_were() => Fuzz.Run(500, random =>
    {
        var sent = Enumerable.Range(0, random.Next(1, 5))
            .Select(_ => $"<{random.Next(192)}>1 {string.Concat(random.GetItems(Pieces, random.Next(6)))}").ToList();
        ReadOnlySpan<byte> datagram = Encoding.UTF8.GetBytes(string.Join('\n', sent));
        List<string> found = [];

        while (!datagram.IsEmpty)
            found.Add(Encoding.UTF8.GetString(SyslogDatagram.TakeMessage(ref datagram, random.Next(2) == 0)));

        Assert.Equal(sent, found);
    });
}
