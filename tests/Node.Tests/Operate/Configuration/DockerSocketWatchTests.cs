using Weir.Node.Operate.Configuration;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Configuration;

public sealed class DockerSocketWatchTests
{
    private readonly ManualTime _time = new();
    private volatile bool _hasSocket;
    private int _reloads;

    [Fact]
    public async Task Nothing_is_reloaded_until_the_socket_appears_and_then_Docker_stays()
    {
        var watch = new DockerSocketWatch(_ => null, _ => _hasSocket, _time);
        var running = watch.RunAsync(ReloadAsync, default);
        for (var checks = 0; checks < 3; checks++) _time.Advance(await _time.ArmedAsync());
        Assert.Equal(DockerSocketWatch.Period, await _time.ArmedAsync());
        Assert.False(HasDocker(watch));
        Assert.Equal(0, _reloads);

        _hasSocket = true;
        _time.AdvanceToNext();
        await running.WaitAsync(Signals.Patience);
        _hasSocket = false;

        Assert.Equal(1, _reloads);
        Assert.True(HasDocker(watch));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("tcp://engine:2375", false)]
    public async Task A_node_that_starts_with_an_engine_does_not_watch(string? dockerHost, bool hasSocket)
    {
        var watch = new DockerSocketWatch(_ => dockerHost, _ => hasSocket, _time);
        Assert.Equal(hasSocket, HasDocker(watch));

        await watch.RunAsync(ReloadAsync, default).WaitAsync(Signals.Patience);

        Assert.Equal(0, _reloads);
    }

    private static bool HasDocker(DockerSocketWatch watch) => BuiltInConfiguration
        .Compose(_ => null, watch.CheckSocket, store: null, token: null)
        .Contains("loki.source.docker", StringComparison.Ordinal);

    private Task ReloadAsync(CancellationToken cancel)
    {
        _reloads++;
        return Task.CompletedTask;
    }
}
