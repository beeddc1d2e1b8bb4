using Weir.Node.Docker;
using Weir.Node.HostChecks;
using Weir.Protocol.Time;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Tests.HostChecks;

public sealed class ContainerLivesTests
{
    private const string Compose = "com.docker.compose.service=db";

    private readonly ContainerLives _lives = new();
    private readonly ExitClassifier _classifier = new();
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddDays(1);

    /// <param name="events">A number is a pause in seconds, and <c>b:</c> marks a second container.</param>
    [Theory]
    [InlineData("start die=1 30", Compose, "no", "down")]
    [InlineData("start die=1 29", Compose, "no", "unknown")]
    [InlineData("start die=1 90000", Compose, "no", "down")]
    [InlineData("start oom die=137 30", Compose, "no", "down")]
    [InlineData("start kill=10 600 die=1 30", Compose, "no", "down")]
    [InlineData("start die=1 30 start", Compose, "no", "")]
    [InlineData("start die=1 30 destroy", Compose, "no", "")]
    [InlineData("start die=0 30", Compose, "no", "")]
    [InlineData("start kill=15 600 die=1 30", Compose, "no", "")]
    [InlineData("start die=1 stop 30", Compose, "always", "")]
    [InlineData("start b:start die=1 30", Compose, "no", "")]
    [InlineData("start b:start die=1 5 b:kill=15 b:die=143 30", Compose, "no", "")]
    [InlineData("start die=1 start die=1 60", Compose, "always", "unknown")]
    [InlineData("start die=1 start die=1 70", "a=b", "on-failure", "down")]
    [InlineData("start die=1 30", "a=b", "no", "")]
    [InlineData("start die=1 30", Compose + " com.docker.compose.oneoff=True", "no", "")]
    [InlineData("start die=1 30", "com.docker.swarm.service.name=db", "no", "")]
    [InlineData("start die=1 30", Compose + " podId=", "no", "")]
    public void A_service_is_down_only_after_a_certain_crash(string events, string labels, string policy, string state)
    {
        foreach (var action in events.Split(' ')) Play(action, labels, policy);

        Assert.Equal(state, Read());
    }

    [Theory]
    [InlineData(false, "exited", "Exited (1) 2 days ago", "unknown")]
    [InlineData(false, "exited", "Exited (0) 2 days ago", "")]
    [InlineData(true, "exited", "Exited (1) 1 minute ago", "down")]
    [InlineData(true, "running", "Up 2 seconds", "")]
    public void A_list_ends_a_finding_but_starts_none(bool sawCrash, string state, string status, string expected)
    {
        if (sawCrash) Play("die=1", Compose, "no");
        _now += HostCheckLimits.DownAfter;

        _lives.TakeList([new ContainerListResponse { ID = "a", State = state, Status = status }]);

        Assert.Equal(expected, Read());
    }

    private string Read() => string.Concat(_lives.Read(_now).Select(found => found.IsUnknown ? "unknown" : "down"));

    private void Play(string action, string labels, string policy)
    {
        if (int.TryParse(action, out var seconds)) _now += TimeSpan.FromSeconds(seconds);
        var parts = action.Split(':')[^1].Split('=');
        var attributes = $"{labels} exitCode={parts[^1]} signal={parts[^1]}".Split(' ')
            .Select(label => label.Split('=')).ToDictionary(label => label[0], label => label[1]);
        var message = new Message
        {
            Type = "container", Action = parts[0], TimeNano = UnixNanoseconds.Of(_now),
            Actor = new() { ID = action.Contains(':') ? "b" : "a", Attributes = attributes },
        };
        var settings = new InspectedHostConfig(null, RestartPolicy: new InspectedRestartPolicy(policy));
        _classifier.Add(message, _classifier.NeedsSettings(message) ? settings : null);
        while (_classifier.TakeNext(isSilent: true) is { } next) _lives.Take(next, _now);
    }
}
