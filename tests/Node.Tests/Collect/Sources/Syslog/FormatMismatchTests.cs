using Weir.Node.Collect.Sources.Syslog;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

public sealed class FormatMismatchTests : SyslogSourceRig
{
    [Theory]
    [InlineData(6, 5, true)]
    [InlineData(6, 6, false)]
    [InlineData(4, 0, false)]
    [Provokes("listener.format_mismatch")]
    public async Task A_listener_is_noted_if_most_messages_have_another_format(int old, int modern, bool isNoted)
    {
        var port = await StartAsync(Tcp);
        var messages = Enumerable.Repeat("<13>Jan  2 03:04:05 host app: old\n", old)
            .Concat(Enumerable.Repeat("<13>1 - - - - - - modern\n", modern));

        await SendTcpAsync(port, string.Concat(messages));
        await Receiver.LinesAsync(old + modern);

        var notes = Source.ReadProgress().Faults.Select(fault => $"{fault.Code} {fault["other"]}");
        Assert.Equal(isNoted ? ["listener.format_mismatch rfc3164"] : [], notes);
    }

    [Theory]
    [InlineData("<13>1 yesterday h a - - - text\n", "listener.format_mismatch ")]
    [InlineData("no priority\n", "listener.format_mismatch ")]
    [InlineData("<13>1 - h a - - [action:\"Drop\"]\n", null)]
    public async Task The_other_format_is_not_advised_if_it_does_not_help(string message, string? note)
    {
        var port = await StartAsync(Tcp);

        await SendTcpAsync(port, string.Concat(Enumerable.Repeat(message, 6)));
        await Receiver.LinesAsync(6);

        Assert.Equal(
            note, Source.ReadProgress().Faults.Select(fault => $"{fault.Code} {fault["other"]}").SingleOrDefault());
    }

    [Theory]
    [InlineData(SyslogFormat.Rfc5424, "<13>Jan  2 03:04:05 h a: text", "rfc3164")]
    [InlineData(SyslogFormat.Rfc3164, "<13>1 2003-10-11T22:14:15Z h a - - - text", "rfc5424")]
    [InlineData(SyslogFormat.Rfc3164, "<13>1 2003-13-11T22:14:15Z h a - - - text", "")]
    public async Task Each_format_advises_the_other_if_that_parses_the_messages(
        SyslogFormat format, string message, string other)
    {
        var port = await StartAsync(Tcp with { Format = format });

        await SendTcpAsync(port, string.Concat(Enumerable.Repeat(message + "\n", 6)));
        await Receiver.LinesAsync(6);

        Assert.Equal(other, Assert.Single(Source.ReadProgress().Faults)["other"]);
    }

    [Fact]
    public void The_note_ends_two_periods_after_the_last_failure()
    {
        var failures = new ParseFailures();

        failures.Add(messages: 10, unparsed: 10, ofOtherFormat: 0, TimeSpan.Zero);

        Assert.NotNull(failures.FindFault(Tcp, ParseFailures.Period));
        Assert.Null(failures.FindFault(Tcp, 2 * ParseFailures.Period));
    }
}
