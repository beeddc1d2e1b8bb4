using System.Text.RegularExpressions;
using Weir.Node.Operations.Requests;
using Weir.Node.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Operations.Status;

/// <summary>A command in a remedy runs as it is printed.</summary>
public sealed partial class RemedyTests
{
    [Fact]
    [Trait("Kind", "Wording")]
    public void Every_command_in_the_text_of_a_problem_is_complete()
    {
        var commands = Directory.GetFiles(Path.Combine(Repository.Root, "src/Routing/Cluster/Overview"))
            .SelectMany(File.ReadLines).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))
            .Concat(FaultCatalogue.All.Select(kind => FaultText.Render(kind.Remedy, _ => "1")))
            .SelectMany(line => Command().Matches(line)).Select(match => match.Groups[1].Value).Distinct().ToList();

        Assert.Contains("reload", commands);
        Assert.All(commands, command => Assert.Empty(WeirCommand.Create().Parse(command).Errors));
    }

    [Fact]
    public void Commands_reach_the_node_that_was_asked()
    {
        var options = new RemedyOptions(("--addr", "web-1:9"), ("--token-file", "/a b"), ("--unset", null));
        var problem = new Problem(
            ProblemLevel.Error, "", "", "", "", "`weir lanes resume 1f`, `weir reload` (on b), `timedatectl`", null);

        Assert.Equal(
            "`weir lanes resume 1f --addr web-1:9 --token-file '/a b'`, `weir reload` (on b), `timedatectl`",
            options.AddTo(problem).Remedy);
        Assert.Equal(
            "`weir cluster forget w2 --addr web-1:9 --token-file '/a b'`, `weir cluster create`",
            options.AddTo(problem with { Remedy = "`weir cluster forget w2`, `weir cluster create`" }).Remedy);
        Assert.Equal("`weir config resume --addr web-1:9 --token-file '/a b'`", options.AddTo("`weir config resume`"));
        Assert.Equal(
            "`weir status` on a writer", options.AddTo(problem with { Remedy = "`weir status` on a writer" }).Remedy);
    }

    [Fact]
    public void Every_command_of_the_catalogue_that_asks_a_node_gets_its_address_and_no_other_does()
    {
        var options = new RemedyOptions(("--addr", "web-1:9"), ("--token-file", "/t"));
        var commands = FaultCatalogue.All.SelectMany(kind => Command().Matches(FaultText.Render(kind.Remedy, _ => "1")))
            .Select(match => match.Groups[1].Value).Distinct()
            .Where(command => command != "rollout").ToList(); // asks the configuration server, at another address

        Assert.Contains(commands, command => command.StartsWith("series", StringComparison.Ordinal));
        Assert.All(commands, command => Assert.Equal(
            WeirCommand.Create().Parse($"{command} --addr web-1:9 --token-file /t").Errors.Count == 0,
            options.AddTo($"`weir {command}`").Contains("--addr", StringComparison.Ordinal)));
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

    [GeneratedRegex("`weir ([^`]+)`")]
    private static partial Regex Command();
}
