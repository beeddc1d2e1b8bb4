using Akka.Actor;
using Akka.Pattern;
using Akka.TestKit.Xunit2;
using Weir.Node.OperatingSystem.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Actors;

public sealed class LoopActorTests : TestKit
{
    [Fact]
    public async Task The_backoff_supervisor_of_Akka_restarts_a_loop_and_ends_with_it()
    {
        var starts = 0;
        var end = new TaskCompletionSource();
        Task RunAsync(CancellationToken cancel)
        {
            TestActor.Tell(++starts);
            return starts == 1 ? throw new IOException("the disk") : end.Task;
        }

        var loop = new SupervisedLoop(
            [], "tail", RunAsync, (_, fault) => TestActor.Tell(fault.Message), int.MaxValue, TimeSpan.Zero,
            TimeSpan.Zero, TimeSpan.MaxValue);
        var supervisor = Sys.ActorOf(LoopActor.CreateSupervisedProps(new LoopRun(loop, TimeProvider.System, default)));
        await WatchAsync(supervisor);

        await ExpectMsgAsync(1, Signals.Patience);
        await ExpectMsgAsync("the disk", Signals.Patience);
        await ExpectMsgAsync(2, Signals.Patience);
        supervisor.Tell(BackoffSupervisor.GetRestartCount.Instance, TestActor);
        var restarts = await ExpectMsgAsync<BackoffSupervisor.RestartCount>(Signals.Patience);
        end.SetResult();

        Assert.Equal(1, restarts.Count);
        await ExpectTerminatedAsync(supervisor, Signals.Patience);
    }
}
