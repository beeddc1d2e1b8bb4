using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary><c>weir logs</c> with a real terminal and a real pipe.</summary>
public sealed class LogsShellTests : SinkTrial
{
    [Fact]
    public async Task Only_a_terminal_gets_hints_and_follow_ends_with_its_pipe()
    {
        await File.WriteAllLinesAsync(Path.Combine(Folder, "app.log"), ["may fail", "  indented", "has failed"]);
        await using var weir = Start(ConfigureFiles("", Sink), "--store.copy", "36500d");
        var address = (await weir.AddressAsync()).Authority;
        var logs = $"'{WeirProcess.Binary}' logs fail --since 2024-01-01 --addr {address}";

        var piped = await Eventually.SeeAsync(
            "the line", () => Machine.RunAsync("sh", "-c", logs), result => result.Output.Contains("may fail"));
        var terminal = await Machine.RunAsync("sh", "-c", $"TERM=dumb script -qec \"{logs}\" /dev/null < /dev/null");
        var followed = await Machine.RunAsync("bash", "-o", "pipefail", "-c", $"timeout 60 {logs} -f | head -1");

        // The period begins before the copy, but the copy has every line that this storage has read.
        Assert.Empty(piped.Errors);
        Assert.DoesNotContain("indented", piped.Output);
        terminal.Expect(0, "app.log", "indented", "--contains finds 1 more", "2024-01-01 is read as UTC");
        followed.Expect(0, "may fail");
        (string, string)[] habits =
        [
            ("-c", "not an option"), ("^x", "(?i)^x"), ("a=b", "whole value"), ("level:error", "level=error"),
            ("OR other", "fail|other"), ("absent", "no matching"),
        ];
        foreach (var (term, hint) in habits)
        {
            var script = $"TERM=dumb script -qec \"{logs} {term}\" /dev/null < /dev/null";
            Assert.Contains(hint, (await Machine.RunAsync("sh", "-c", script)).Output);
            Assert.DoesNotContain(hint, terminal.Output);
        }
    }
}
