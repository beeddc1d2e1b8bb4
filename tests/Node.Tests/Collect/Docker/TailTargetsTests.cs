using Weir.Node.Collect.Docker;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Tests.Collect.Docker;

public sealed class TailTargetsTests
{
    [Fact]
    public void Several_targets_of_a_container_make_one_whatever_their_order()
    {
        var one = Target("c1", "80");
        var other = Target("c1", "443");

        var forward = Of(out _, one, other)["c1"].Labels.Stdout;
        var backward = Of(out _, other, one)["c1"].Labels.Stdout;

        Assert.Equal(forward, backward);
    }

    [Fact]
    public void Targets_that_name_no_container_are_counted_and_left_out()
    {
        var targets = Of(out var nameless, Target("c1", "80"), new Dictionary<string, string> { ["job"] = "x" });

        Assert.Equal(1, nameless);
        Assert.Equal(["c1"], targets.Keys);
    }

    [Fact]
    public void The_name_is_shown_without_its_slash_and_hidden_labels_end_here()
    {
        var target = Of(out _, Target("c1", "80"))["c1"];

        Assert.Equal("web", target.Name);
        Assert.Equal("""{port="80"}""", target.Labels.Stdout!.ToString());
        Assert.Equal(1, target.Labels.Stdout.Count);
    }

    [Fact]
    public void A_stop_does_not_change_which_port_labels_the_stream()
    {
        for (var port = 1; port <= 20; port++)
        {
            Dictionary<string, string>[] running = [Target("c1", "8080"), Target("c1", $"{port}")];

            var stopped = Of(out _, [.. running.Select(StoppedTargets.Mark)]);

            Assert.Equal(Of(out _, running)["c1"].Labels.Stdout, stopped["c1"].Labels.Stdout);
        }
    }

    private static Dictionary<string, string> Target(string id, string port) => new()
    {
        ["__meta_docker_container_id"] = id,
        ["__meta_docker_container_name"] = "/web",
        ["port"] = port,
    };

    private static IReadOnlyDictionary<string, TailTarget> Of(
        out int nameless, params IReadOnlyDictionary<string, string>[] targets) =>
        TailTargets.Of(new DockerSourceOptions { Targets = targets }, new LabelSets(), out nameless);
}
