using System.Net;
using System.Net.Sockets;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Tests.OperatingSystem.LocalService;

/// <summary>The trials in <c>deploy/package/tests</c> cover the same under a real systemd.</summary>
public sealed class LocalServiceTests
{
    [Theory]
    [InlineData("active", "active", null, "weir.service")]
    [InlineData("inactive", "active", null, "promtail.service")]
    [InlineData("inactive", "inactive", null, "promtail.service")]
    [InlineData("failed", "inactive", null, "weir.service")]
    [InlineData("inactive", "active", "http://localhost:12345", "weir.service")]
    [InlineData("active", "active", "http://localhost:9080", "promtail.service")]
    [InlineData("active", "inactive", "http://127.0.0.1:9080", null)]
    [InlineData("active", "active", "http://127.0.0.2:12345", null)]
    public void A_command_asks_the_unit_that_runs_or_has_the_address(
        string packaged, string taken, string? address, string? expected)
    {
        var found = ServiceFinder.Choose(
            new("ActiveState=active\nListen=[::]:9080 (Datagram)\nListen=127.0.0.1:12345 (Stream)"),
            new($"Id=weir.service\nActiveState={packaged}"),
            [new($"Id=promtail.service\nActiveState={taken}\nStatusText=http://[::]:9080/")],
            address is null ? null : new Uri(address));

        Assert.Equal(expected, found?.Unit.Name);
    }

    [Theory]
    [InlineData("active", "active", "promtail.service")]
    [InlineData("active", "failed", "promtail.service")]
    [InlineData("failed", "active", "weir.service")]
    [InlineData("active", "inactive", "")]
    [InlineData("inactive", "active", "")]
    public void A_command_knows_the_other_units_unless_they_are_stopped(string packaged, string taken, string expected)
    {
        var found = ServiceFinder.Choose(
            new("ActiveState=inactive"), new($"Id=weir.service\nActiveState={packaged}"),
            [new($"Id=promtail.service\nActiveState={taken}")], given: null);

        Assert.Equal(expected, string.Concat(found!.Others.Select(unit => unit.Name)));
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(0, 1, 1)]
    [InlineData(0, 2, 2)]
    [InlineData(2, 1, 1)]
    [InlineData(1, 2, 1)]
    public void A_check_of_two_nodes_has_the_worse_result(int first, int other, int expected) =>
        Assert.Equal(expected, OtherNodes.Combine(first, other));

    [Theory]
    [InlineData("auto-restart", "auto-restart", 1, true)]
    [InlineData("auto-restart", "start", 2, true)]
    [InlineData("auto-restart", "auto-restart", 2, false)]
    [InlineData("start", "auto-restart", 1, false)]
    public void A_command_waits_for_one_start(string first, string now, int restarts, bool waits) =>
        Assert.Equal(waits, ServiceWait.MayComeUp(
            new($"ActiveState=activating\nSubState={first}\nNRestarts=1"),
            new($"ActiveState=activating\nSubState={now}\nNRestarts={restarts}")));

    [Theory]
    [InlineData("activating", "start-post", 7, true)]
    [InlineData("deactivating", "stop", 7, true)]
    [InlineData("deactivating", "stop", 0, false)]
    [InlineData("deactivating", "stop-sigterm", 7, false)]
    public void The_hooks_of_a_unit_can_ask_its_node(string state, string step, int process, bool runs)
    {
        var unit = new ServiceUnit($"ActiveState={state}\nSubState={step}\nMainPID={process}");

        Assert.Equal(runs, unit.Phase == ServicePhase.Running);
    }

    [Fact]
    public void The_token_is_only_for_an_address_at_which_its_process_listens()
    {
        var token = new string('a', 64);
        using var published = ServiceToken.Publish(token);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = (IPEndPoint)listener.LocalEndpoint;

        Assert.Equal(token, ServiceToken.Read("/proc/self", address));
        Assert.Null(ServiceToken.Read("/proc/self", new IPEndPoint(IPAddress.Parse("127.0.0.2"), address.Port)));
        Assert.False(TcpListeners.Accepts(IPEndPoint.Parse("0.0.0.0:1"), IPEndPoint.Parse("192.0.2.1:1")));
    }

    [Theory]
    [InlineData("#A=1\n A = --x  'y z' \n", "--x  'y z'")]
    [InlineData("A=one \\\ntwo", "one two")]
    [InlineData("A='a\\b\nB=c'", "a\\b\nB=c")]
    [InlineData("A=\"\\$x \\d\"", "$x \\d")]
    public void An_environment_file_is_read_as_by_systemd(string text, string value) =>
        Assert.Equal([KeyValuePair.Create("A", value)], UnitText.ReadEnvironment(text));

    [Fact]
    public void Any_words_survive_an_environment_file()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var words = Enumerable.Range(0, random.Next(4))
                .Select(_ => random.GetString("a= \n\"'\\$#%ü", random.Next(6))).ToList();

            var text = UnitText.WriteEnvironment([new("A", UnitText.JoinWords(words))]);

            Assert.Equal(words, UnitText.Expand(["$A"], UnitText.ReadEnvironment(text).ToDictionary()));
        }
    }
}
