using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Tests.Foundation.Loops;

public sealed class SupervisionTests
{
    [Fact]
    public async Task The_fault_of_one_loop_ends_the_others_and_reaches_their_supervisor()
    {
        var failing = new TaskCompletionSource();
        var all = Supervision.RunAllAsync(
            [cancel => Task.Delay(Timeout.Infinite, cancel), _ => Task.CompletedTask, _ => failing.Task], default);
        Assert.False(all.IsCompleted);

        failing.SetException(new InvalidOperationException());

        await Assert.ThrowsAsync<InvalidOperationException>(() => all.WaitAsync(Signals.Patience));
    }
}
