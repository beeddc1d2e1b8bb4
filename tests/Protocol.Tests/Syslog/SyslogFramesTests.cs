using System.Text;
using Weir.Protocol.Syslog;

namespace Weir.Protocol.Tests.Syslog;

public sealed class SyslogFramesTests
{
    private const int MessageMax = 20;

    private static readonly Dictionary<FrameToken, string> Prefixes = new()
    {
        [FrameToken.Message] = "", [FrameToken.TooLong] = "too long ", [FrameToken.MoreOfTooLong] = "more ",
        [FrameToken.Cut] = "cut ",
    };

    [Theory]
    [InlineData("<1>a\n<2>b\n", "<1>a,<2>b")]
    [InlineData("<1>a\r\n\n\0<2>b\0<3>c", "<1>a,<2>b,<3>c")]
    [InlineData("<1>a\n12 no priority\n", "<1>a,12 no priority")]
    [InlineData("4 <1>a7 <2>b\n\nc", "<1>a,<2>b\n\nc")]
    [InlineData("4 <1>a\n4 <2>b\n", "<1>a,<2>b")]
    [InlineData("5 <1>a\n6 <2>b\r\n6 <3>c\n\n", "<1>a,<2>b,<3>c\n")]
    [InlineData("<1>012345678901234567890\n<2>b\n", "too long <1>01234567890123456,more 7890,<2>b")]
    [InlineData("24 <1>0123456789012345678904 <2>b", "too long <1>01234567890123456,more 7890,<2>b")]
    [InlineData("43 <1>01234567890123456789012345678901234567894 <2>b",
        "too long <1>01234567890123456,more 78901234567890123456,more 789,<2>b")]
    [InlineData("99 <1>01234567890123456789", "too long <1>01234567890123456,more 789")]
    [InlineData("<1>0123456789012345ééé\n<2>b\n", "too long <1>0123456789012345,more ééé,<2>b")]
    [InlineData("28 <1>0123456789012345\u20ac\u20ac\u20ac", "too long <1>0123456789012345,more \u20ac\u20ac\u20ac")]
    [InlineData("<1>01234567890123456  \n<2>b", "too long <1>01234567890123456,more   ,<2>b")]
    [InlineData("4 <1>ax <2>b", "<1>a,x <2>b")]
    [InlineData("4 <1>ax\n4 <2>b", "<1>a,x,<2>b")]
    [InlineData("4 <1>a<2>b\n4 <3>c", "<1>a,<2>b,<3>c")]
    [InlineData("hello\n<1>a\n", "hello,<1>a")]
    [InlineData("hello\n4 <1>a", "hello,<1>a")]
    [InlineData("0 4 <1>a", "0 4 <1>a")]
    [InlineData("9999999999 <1>a", "9999999999 <1>a")]
    [InlineData("999999999", "999999999")]
    [InlineData("9 <1>a", "cut 9 <1>a")]
    [InlineData("12", "12")]
    [InlineData("", "")]
    [InlineData("\n \n", "")]
    public void Messages_are_found_however_the_bytes_come(string stream, string expected)
    {
        var bytes = Encoding.UTF8.GetBytes(stream);

        for (var piece = 1; piece <= bytes.Length + 1; piece++)
            Assert.Equal(expected, ReadAll(new SyslogFrames(MessageMax), bytes, _ => piece));
    }

    [Theory]
    [InlineData("<1>a\nb\n\n", (byte)'\n', "<1>a,b")]
    [InlineData("4 <1>\0b\nc\0", (byte)0, "4 <1>,b\nc")]
    public void With_a_delimiter_lines_of_any_kind_are_found(string stream, byte delimiter, string expected)
    {
        var bytes = Encoding.UTF8.GetBytes(stream);

        Assert.Equal(expected, ReadAll(new SyslogFrames(MessageMax, delimiter), bytes, _ => 3));
    }

    [Fact]
    public void Any_bytes_in_any_pieces_come_to_an_end() => Fuzz.Run(3000, random =>
    {
        byte[] alphabet = [.. "<>0123456789 \n\0ab"u8];
        var bytes = Array.ConvertAll(new byte[random.Next(300)], _ => alphabet[random.Next(alphabet.Length)]);

        var whole = ReadAll(new SyslogFrames(MessageMax), bytes, _ => bytes.Length + 1);
        var pieces = ReadAll(new SyslogFrames(MessageMax), bytes, _ => 1 + random.Next(30));

        Assert.Equal(whole, pieces);
    });

    [Fact]
    public void Nothing_but_framing_and_empty_lines_disappears() => Fuzz.Run(3000, random =>
    {
        byte[] alphabet = [.. "<>019 \nab"u8];
        var bytes = Array.ConvertAll(new byte[random.Next(300)], _ => alphabet[random.Next(alphabet.Length)]);

        var found = ReadAll(new SyslogFrames(MessageMax), bytes, _ => 1 + random.Next(30));

        // What is no digit and no blank is never framing.
        static string Marks(string text) => string.Concat(text.Where(one => one is 'a' or 'b' or '<' or '>'));
        Assert.Equal(Marks(Encoding.UTF8.GetString(bytes)), Marks(Prefixes.Values.Where(prefix => prefix.Length > 0)
            .Aggregate(found, (text, prefix) => text.Replace(prefix, "", StringComparison.Ordinal))));
    });

    private static string ReadAll(SyslogFrames frames, byte[] bytes, Func<int, int> pieceAt)
    {
        var found = new List<string>();
        var (start, end) = (0, 0);
        while (true)
        {
            end = Math.Min(bytes.Length, end + pieceAt(end));
            var token = FrameToken.Message;
            while (token != FrameToken.NeedMore)
            {
                token = frames.Read(bytes.AsSpan(start, end - start), end == bytes.Length, out var consumed,
                    out var message);
                start += consumed;
                var text = Encoding.UTF8.GetString(message);
                if (token != FrameToken.NeedMore && text.Length > 0) found.Add(Prefixes[token] + text);
            }

            if (end == bytes.Length) return string.Join(',', found);
            Assert.True(end - start <= MessageMax + 46, "more is kept than a message");
        }
    }
}
