using Weir.Node.Fleet.RabbitMq;
using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class RestingSessionsTests
{
    private readonly ManualTime _time = new();
    private readonly RestingSessions _resting;

    public RestingSessionsTests() => _resting = new RestingSessions(_time);

    [Fact]
    public async Task One_after_the_other_is_to_ask()
    {
        using var stop = new CancellationTokenSource();
        var (first, second) = (RestAsync(), RestAsync());
        var running = _resting.RunAsync(stop.Token);

        _time.Advance(await _time.ArmedAsync());
        await first;
        var isSecondAsked = second.IsCompleted;
        _time.Advance(await _time.ArmedAsync());
        await second;

        Assert.False(isSecondAsked);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task When_one_is_lost_all_others_are_to_ask_at_once()
    {
        Task[] others = [RestAsync(), RestAsync()];

        _resting.AskAll();

        await Task.WhenAll(others);
    }

    private Task RestAsync() => _resting.RestAsync(new Signal(), default).AsTask();
}
