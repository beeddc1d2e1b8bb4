using Weir.Protocol.Dns;

namespace Weir.Protocol.Tests.Dns;

public sealed class DnsReplyTests
{
    // The name c00c points back to the question's name, and c0ff points beyond the message.
    [Theory]
    [InlineData("000f", "0004 000a c00c", "a.\t60\tIN\tMX\t10 a.")]
    [InlineData("000f", "0003 0000 00", "a.\t60\tIN\tMX\t0 .")]
    [InlineData("000f", "0004 000a c0ff", null)]
    [InlineData("0021", "0008 0001 0002 1f90 c00c", "a.\t60\tIN\tSRV\t1 2 8080 a.")]
    [InlineData("0021", "0008 0001 0002 1f90 c0ff", null)]
    public void A_record_with_a_malformed_name_makes_the_reply_malformed(string type, string data, string? expected)
    {
        var question = Bytes($"1234 0100 0001 0000 0000 0000 016100 {type} 0001");
        var message = Bytes($"1234 8180 0001 0001 0000 0000 016100 {type} 0001 c00c {type} 0001 0000003c {data}");

        var reply = DnsReply.TryRead(message, question);

        Assert.Equal(expected, reply?.Answers[0]);
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
}
