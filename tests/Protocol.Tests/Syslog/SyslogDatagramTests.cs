using System.Text;
using Weir.Protocol.Syslog;

namespace Weir.Protocol.Tests.Syslog;

public sealed class SyslogDatagramTests
{
    private static readonly string[] Pieces = ["a", " <13>1 ", "\n<", "\n<192>1 ", "\n<>", "\n at", "\n<13"];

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
