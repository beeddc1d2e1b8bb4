using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Protocol.Time;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Tests.Watch.HostChecks;

public sealed class ContainerHistoryTests
{
    private readonly ContainerHistory _history = new(new());
    private readonly ExitClassifier _classifier = new();
    private InspectedHostConfig _settings = new(null);
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    [Theory]
    [InlineData("start die=1 start die=2 start die=139", "Crashes web 3")]
    [InlineData("start die=0 start die=0 start die=0", "")] // a job
    [InlineData("kill die=143 stop start kill die=1 stop start kill kill die=137 stop", "")] // docker stop
    [InlineData("kill die=137 start", "")] // docker rm -f
    [InlineData("start die=130", "")] // Ctrl-C
    [InlineData("kill stop die=1 start restart die=1", "Crashes web 1")] // docker restart, and a crash
    [InlineData("kill wait die=1", "Crashes web 1")] // a signal to reload
    [InlineData("kill die=1 start die=1", "Crashes web 1")]
    [InlineData("oom die=137", "Memory web 1, Crashes web 1")]
    [InlineData("health_status:unhealthy", "Health web 1")]
    [InlineData("health_status:unhealthy health_status:healthy", "")]
    [InlineData("health_status:unhealthy kill die=137 stop", "")]
    [InlineData("oom die=137 wait wait wait wait wait", "Memory web 1")]
    public void Only_exits_that_nobody_asked_for_are_crashes(string events, string expected)
    {
        foreach (var one in events.Split(' ')) Play("web", one);

        Assert.Equal(expected, Read());
    }

    /// <summary>The sequences are those of Podman 4.3.1 and 5.8.2.</summary>
    [Theory]
    [InlineData("start die=1 restart start die=1", false, "Crashes web 2")]
    [InlineData("start die=137 restart start", false, "Crashes web 1")]
    [InlineData("start restart die=1 start restart die=137 start", false, "")]
    [InlineData("start stop die=1 start die=137", false, "")]
    [InlineData("die=137 stop start die=143 stop", false, "")]
    [InlineData("start die=1 remove start die=137 remove", false, "")]
    [InlineData("start die=1 wait remove", false, "Crashes web 1")]
    [InlineData("start die=1 remove", true, "Crashes web 1")]
    public void Podman_is_judged_by_the_events_around_an_exit(string events, bool removesItself, string expected)
    {
        _settings = new InspectedHostConfig(null, removesItself);

        foreach (var one in events.Split(' ')) Play("web", one, "podId=");

        Assert.Equal(expected, Read());
    }

    [Theory]
    [InlineData("always", "start die=0 start die=0", "Crashes web 2")]
    [InlineData("always", "start wait die=0 start wait die=0", "")] // a worker
    [InlineData("always", "start kill die=0", "")]
    [InlineData("on-failure", "start die=0 start die=0", "")]
    public void A_service_that_ends_at_once_with_code_0_has_crashed(string policy, string events, string expected)
    {
        _settings = new InspectedHostConfig(null, RestartPolicy: new InspectedRestartPolicy(policy));

        foreach (var one in events.Split(' ')) Play("web", one);

        Assert.Equal(expected, Read());
    }

    [Fact]
    public void An_unhealthy_task_that_Swarm_replaces_has_crashed()
    {
        foreach (var one in "health_status:unhealthy kill die=137 stop".Split(' '))
            Play("mail.1.t", one, "com.docker.swarm.service.name=mail");

        Assert.Equal("Crashes mail 1", Read());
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
        var message = new Message
        {
            Type = "container", Action = parts[0].Replace(":", ": "), TimeNano = UnixNanoseconds.Of(_now),
            Actor = new() { ID = name, Attributes = attributes },
        };
        _classifier.Add(message, _classifier.NeedsSettings(message) ? _settings : null);
        while (_classifier.TakeNext(isSilent: false) is { } one) _history.Take(one, _now);
    }

    private string Read()
    {
        while (_classifier.TakeNext(isSilent: true) is { } last) _history.Take(last, _now);
        return string.Join(
            ", ", _history.Read(_now).Select(one => $"{one.Check} {one.Project}{one.Subject} {one.Value}"));
    }
}
