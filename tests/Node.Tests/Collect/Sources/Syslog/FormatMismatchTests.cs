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

    [Fact]
    public void The_note_ends_two_periods_after_the_last_failure()
    {
        var failures = new ParseFailures();

        failures.Add(messages: 10, unparsed: 10, TimeSpan.Zero);

        Assert.NotNull(failures.FindFault(Tcp, ParseFailures.Period));
        Assert.Null(failures.FindFault(Tcp, 2 * ParseFailures.Period));
    }
}
