using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Operate.Status;

/// <summary>A command in a remedy runs as it is printed.</summary>
public sealed class RemedyTests
{
    [Fact]
    public void Commands_reach_the_node_that_was_asked()
    {
        var screen = Screen.Of(TextWriter.Null) with { Caller = new CallerOptions("web-1:9", "/a b", "shop") };
        const string Options = "--addr web-1:9 --token-file '/a b'";
        const string Remedy = "`weir lanes resume 1f`, `weir reload` (on b), `weir status` on a writer, `timedatectl`";
        var completed = Remedy.Replace("1f", $"1f {Options}");

        Assert.Equal(completed, screen.CompleteRemedy(Remedy, ["weir lanes resume 1f"]));
        Assert.Equal(Remedy, screen.CompleteRemedy(Remedy, []));
        Assert.Equal($"weir logs 'a --addr' --tenant shop {Options}", screen.Suggest("weir logs", "a --addr").Line);
        Assert.Equal($"weir logs --tenant b {Options}", screen.Suggest("weir logs --tenant", "b").Line);
        Assert.Equal($"weir lanes move 1f {Options}", screen.Suggest("weir lanes move", "1f").Line);
    }

    [Fact]
    public void Every_command_that_asks_a_node_gets_its_address_and_no_other_does()
    {
        // `weir rollout` asks the configuration server, at another address.
        foreach (var command in WeirCommand.Create().Subcommands.Where(command => command.Name != "rollout"))
            Check("weir", command, asksNode: false);

        static void Check(string parent, System.CommandLine.Command command, bool asksNode)
        {
            var line = $"{parent} {command.Name}";
            var scope = new SuggestedCommand(line).Scope;
            asksNode |= command.Options.Any(option => option.Name == "--addr");
            if (command.Action is not null) Assert.True(asksNode == (scope != CommandScope.Machine), line);
            if (scope == CommandScope.Tenant) Assert.Contains(command.Options, option => option.Name == "--tenant");
            foreach (var below in command.Subcommands) Check(line, below, asksNode);
        }
    }

    [Fact]
    public void A_line_is_broken_before_a_command_and_not_in_it() => Assert.Equal(
        ["fix the cause, then", "`weir deadletters resend --all`"],
        ProblemText.Wrap("fix the cause, then `weir deadletters resend --all`", 40));

    [Theory]
    [InlineData("run `sudo systemctl restart weir`", true, "run|`sudo systemctl restart weir`")]
    [InlineData("`sudo systemctl restart weir`, then wait", true, "`sudo systemctl restart weir`,|then wait")]
    [InlineData("`sudo systemctl restart weir`", false, "`sudo systemctl|restart weir`")]
    public void A_long_command_stays_whole_where_the_terminal_wraps_it(string text, bool mayOverflow, string lines) =>
        Assert.Equal(lines.Split('|'), ProblemText.Wrap(text, 20, mayOverflow));
}
