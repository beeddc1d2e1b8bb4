using System.CommandLine;
using Weir.Node.Fleet.Cluster.Commands;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Tests.Operate.Rosters;

/// <summary>The commands that list and forget many hosts.</summary>
public sealed class ManyHostsTests
{
    private readonly StringWriter _output = new();

    private Screen Terminal => new(_output, 200, HasColour: false);

    private Screen Pipe => new(_output, null, HasColour: false);

    private string[] FirstWords => [.. $"{_output}".TrimEnd().Split('\n').Skip(1).Select(line => line.Split(' ')[0])];

    [Theory]
    [InlineData("--state missing", "foreign missing shared")]
    [InlineData("--state retired --state rejected", "rejected retired revoked")]
    [InlineData("--state revoked", "revoked")]
    public async Task Hosts_are_listed_by_state(string arguments, string listed)
    {
        await using var fleet = await RosterFleet.StartAsync();

        Assert.Equal(0, await RunAsync(fleet, HostsCommand.Create(), arguments));

        Assert.Equal(listed.Split(' ').Select(name => $"n-{name}"), FirstWords);
    }

    [Theory]
    [InlineData("--state stopped --yes", null, 0, "backlogged olderstopped stopped stored")]
    [InlineData("--state missing --state unknown", "y", 0, "foreign missing shared unreported")]
    [InlineData("--state missing", "n", 1, "")]
    [InlineData("--state missing", null, 1, "")]
    [InlineData("n-missing backlogged n-retired", "y", 0, "backlogged missing")]
    [InlineData("n-missing n-alive --yes", null, 1, "")]
    [InlineData("n-missing n-lostwriter --yes", null, 1, "")]
    [InlineData("n-missing", null, 0, "missing")]
    public async Task Several_hosts_are_forgotten_only_after_a_confirmation_and_never_a_running_one(
        string arguments, string? answer, int exitCode, string forgotten)
    {
        await using var fleet = await RosterFleet.StartAsync();
        var command = ForgetCommand.Create(answer is null ? null : new StringReader(answer));
        var expected = RosterFleet.Names.Where(fleet.Roster.IsExpected).ToList();

        Assert.Equal(exitCode, await RunAsync(fleet, command, arguments));

        Assert.Equal(forgotten, string.Join(' ', expected.Where(id => !fleet.Roster.IsExpected(id)).Order()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("--state alive")]
    [InlineData("--state rejected")]
    [InlineData("web --state stopped")]
    public void Forget_needs_either_names_or_the_state_of_absent_hosts(string arguments) =>
        Assert.NotEmpty(ForgetCommand.Create(null).Parse(arguments).Errors);

    [Fact]
    public async Task A_host_that_has_returned_since_it_was_listed_is_not_forgotten()
    {
        await using var fleet = await RosterFleet.StartAsync();

        using var answer = await fleet.Api.Client.PostAsync("/api/v1/hosts/forget?id=alive&id=missing", null);

        Assert.DoesNotContain("n-alive", await answer.Content.ReadAsStringAsync());
        Assert.False(fleet.Roster.IsExpected("missing"));
    }

    [Fact]
    public async Task A_terminal_and_the_web_UI_list_nodes_in_the_same_order()
    {
        await using var fleet = await RosterFleet.StartAsync();
        var client = new AdminClient(fleet.Api.Client, Terminal, _output);
        var page = (await client.GetAsync<ClusterAnswer>("/api/v1/cluster?limit=100", default)).Members;

        NodesCommand.Print(await client.GetAsync<List<MemberView>>("/api/v1/nodes", default), Terminal);

        List<string> expected = [.. page.TakeWhile(node => !node.IsRetired).Select(node => node.Name)];
        Assert.Equal(expected, FirstWords[..expected.Count]);
        Assert.Equal("n-backlogged", expected[0]);
        Assert.Contains("n-retired", page.Skip(expected.Count).Select(node => node.Name));
        Assert.DoesNotContain("n-retired", FirstWords);
    }

    [Theory]
    [InlineData(true, false, 4)]
    [InlineData(true, true, 51)]
    [InlineData(false, false, 101)]
    public void Only_a_terminal_leaves_out_retired_hosts_and_long_runs(bool isTerminal, bool listsAll, int rows)
    {
        var healthy = new MemberView(
            "", "", [NodeSelf.Agent], "1", MemberCondition.Alive, false, "", default, 0, default, true, [], 0, null,
            null, 0, 0);
        var retired = healthy with { Condition = MemberCondition.Left, IsRetired = true };
        List<MemberView> hosts =
        [
            .. Enumerable.Range(0, 100).Select(i => (i < 50 ? retired : healthy) with { Id = $"web-{i}" }),
            healthy with { Id = "web-sick", IsHealthy = false, Unhealthy = ["disk"] },
        ];

        NodesCommand.Print(hosts, isTerminal ? Terminal : Pipe, listsAll);

        Assert.Equal(rows, FirstWords.Count(word => word.StartsWith("web-", StringComparison.Ordinal)));
        Assert.Equal(isTerminal ? "web-sick" : "web-0", FirstWords[0]);
    }

    [Fact]
    public void A_terminal_cuts_the_messages_about_many_absent_hosts_and_keeps_the_others()
    {
        List<string> absences = [.. Enumerable.Range(0, 50).Select(i => $"absent {i}")];
        List<string> all = ["first", .. absences, "last"];

        var shown = Terminal.Abridge(all, absences).ToList();

        Assert.Equal((6, "first", "last"), (shown.Count, shown[0], shown[^1]));
        Assert.Equal(all, Pipe.Abridge(all, absences));
    }

    [Theory]
    [InlineData(1, 51)]
    [InlineData(50, 4)]
    public void A_terminal_cuts_equal_dead_letters_of_many_nodes_but_not_of_one(int nodes, int shown)
    {
        var letter = new DeadLetterAnswer(
            0, "odd", "loki.write.a", "loki", "", "bad_request", 400, "entry too far behind", default, 1, 1, default,
            default);
        List<DeadLetterAnswer> letters =
        [
            .. Enumerable.Range(1, 50).Select(i => letter with { Id = i, Node = $"{i % nodes}" }),
            letter with { Detail = "Max entry size '256' bytes exceeded for stream" },
        ];

        Assert.Equal(shown, DeadLettersCommand.SelectShown(letters, Terminal).Count);
        Assert.Equal(51, DeadLettersCommand.SelectShown(letters, Pipe).Count);
    }

    private Task<int> RunAsync(RosterFleet fleet, Command command, string arguments) =>
        command.Parse($"{arguments} --addr {fleet.Api.Address.Authority}")
            .InvokeAsync(new InvocationConfiguration { Output = _output, Error = TextWriter.Null });
}
