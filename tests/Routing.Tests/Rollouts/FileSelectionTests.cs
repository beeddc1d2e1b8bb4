using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Rollouts;

namespace Weir.Routing.Tests.Rollouts;

public sealed class FileSelectionTests
{
    private static readonly string[] Files =
        ["default.alloy", "env=live,role=web.alloy", "role=web.alloy", "role=db.alloy", "web-7.alloy"];

    [Theory]
    [InlineData("web-7", "web", "live", "web-7.alloy")]
    [InlineData("web-1", "web", "live", "env=live,role=web.alloy")]
    [InlineData("web-1", "web", "test", "role=web.alloy")]
    [InlineData("x", "cache", "live", "default.alloy")]
    [InlineData("default", "db", "live", "role=db.alloy")]
    public void The_file_that_says_most_of_a_node_is_its_own(string host, string role, string env, string file)
    {
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal) { ["role"] = role, ["env"] = env };

        Assert.Equal(file, FileSelection.FindForHost(Files, "id", host, attributes));
    }

    [Theory]
    [InlineData("web-7.prod web-7 role=web", "web-7.prod")]
    [InlineData("web-7 web-7.prod", "web-7.prod")]
    [InlineData("web-7 id", "id")]
    [InlineData("role=web web-7.test web-7", "web-7")]
    [InlineData("web-7.test web web-70", "default")]
    [InlineData("collector.hostname=web-7", "collector.hostname=web-7")]
    [InlineData("collector.hostname=web-7 collector.hostname=web-7.prod", "collector.hostname=web-7.prod")]
    [InlineData("role=web collector.hostname=web-7,role=web", "collector.hostname=web-7,role=web")]
    public void The_whole_name_wins_and_then_the_name_up_to_the_first_dot(string stems, string expected)
    {
        string[] files = [.. $"default {stems}".Split(' ').Select(stem => $"{stem}.alloy")];
        var attributes = new Dictionary<string, string> { ["role"] = "web", ["collector.hostname"] = "web-7.prod" };

        Assert.Equal($"{expected}.alloy", FileSelection.FindForHost(files, "id", "web-7.prod", attributes));
    }

    [Theory]
    [InlineData("web-7", "web-7.prod", "web-7.prod.alloy")]
    [InlineData("web-7", "web-7.test", "web-7.alloy")]
    [InlineData("web-7", "", "web-7.alloy")]
    [InlineData("web-7.test", "pod", "web-7.alloy")]
    [InlineData("edge", "web-7.prod", "default.alloy")]
    public void A_managed_host_has_its_whole_name_unless_its_node_was_renamed(string node, string host, string file)
    {
        string[] files = ["default.alloy", "web-7.alloy", "web-7.prod.alloy"];
        var revision = new Revision(files.Select(name => KeyValuePair.Create(name, "")));
        var state = new NodeState { Name = node, Managed = new ManagedState { HostName = host } };

        Assert.Equal(file, revision.FindFile(new Member("id", default, MemberCondition.Alive, default, state)));
    }

    [Fact]
    public void Without_a_default_there_may_be_none() => Assert.Null(
        FileSelection.FindForHost(["a.alloy", "role=db.alloy"], "id", "b", new Dictionary<string, string>()));
}
