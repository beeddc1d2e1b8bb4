using Weir.Node.HostChecks;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Tests.HostChecks;

public sealed class ContainerHistoryTests
{
    private readonly ContainerHistory _history = new();
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    [Theory]
    [InlineData("start die=1 start die=2 start die=139", "Crashes web 3")]
    [InlineData("start die=0 start die=0 start die=0", "")] // a job
    [InlineData("kill die=143 stop start kill die=1 stop start kill kill die=137 stop", "")] // docker stop
    [InlineData("kill die=137 start", "")] // docker rm -f
    [InlineData("die=137 stop start die=143 stop", "")] // podman stop
    [InlineData("kill wait die=1", "Crashes web 1")] // a signal to reload
    [InlineData("kill die=1 start die=1", "Crashes web 1")]
    [InlineData("oom die=137", "Memory web 1, Crashes web 1")]
    [InlineData("health_status:unhealthy", "Health web 1")]
    [InlineData("health_status:unhealthy health_status:healthy", "")]
    [InlineData("health_status:unhealthy kill die=137 stop", "Crashes web 1")] // Swarm replaces the task
    [InlineData("oom die=137 wait wait wait wait wait", "Memory web 1")]
    public void Only_exits_that_nobody_asked_for_are_crashes(string events, string expected)
    {
        foreach (var one in events.Split(' ')) Play("web", one);

        Assert.Equal(expected, Read());
    }

    [Fact]
    public void Containers_are_named_by_their_swarm_or_compose_service()
    {
        const string Service = "com.docker.compose.service=api", Project = "com.docker.compose.project=shop";
        for (var task = 0; task < 3; task++) Play($"mail.1.t{task}", "die=1", "com.docker.swarm.service.name=mail");
        Play("shop-api-1", "die=1", Service, Project);
        Play("shop-api-2", "die=1", Service, Project);
        Play("blog-api-1", "die=1", Service, "com.docker.compose.project=blog");
        Play("shop-api-run-1", "die=1", Service, Project, "com.docker.compose.oneoff=True");

        Assert.Equal("Crashes mail 3, Crashes shopapi 2, Crashes blogapi 1, Crashes shop-api-run-1 1", Read());
    }

    [Fact]
    public void Podman_reports_kills_and_health_in_attributes()
    {
        Play("web", "die=137", "oomKilled=true");
        Play("db", "health_status", "health_status=unhealthy");
        Play("db", "health_status", "health_status=unhealthy");

        Assert.Equal("Memory web 1, Crashes web 1, Health db 1", Read());
    }

    private void Play(string name, string action, params string[] labels)
    {
        _now += TimeSpan.FromSeconds(action == "wait" ? 120 : 1);
        var parts = action.Split('=');
        var attributes = labels.Append($"name={name}").Append($"exitCode={parts[^1]}")
            .Select(label => label.Split('=')).ToDictionary(label => label[0], label => label[1]);
        _history.Take(
            new Message { Type = "container", Action = parts[0], Actor = new() { ID = name, Attributes = attributes } },
            _now);
    }

    private string Read() =>
        string.Join(", ", _history.Read(_now).Select(one => $"{one.Check} {one.Project}{one.Subject} {one.Value}"));
}
