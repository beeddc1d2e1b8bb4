using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>A component that runs until it is disposed.</summary>
internal sealed class RunningComponent(IComponent component) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public static async Task<RunningComponent> StartAsync(IComponent component, object options)
    {
        await component.ApplyAsync(options, default);
        var running = new RunningComponent(component);
        running._running = component.RunAsync(running._stop.Token);
        return running;
    }

    /// <summary>How long a component that polls waits after its first look and the short gap behind it.</summary>
    public static async Task<TimeSpan> RestOfPollAsync(RecordingHost host, ManualTime time)
    {
        await host.ReportedAsync(HealthState.Healthy, "");
        time.Advance(await time.ArmedAsync(TimeSpan.FromSeconds(1)).WaitAsync(Signals.Patience));
        return await time.ArmedAsync().WaitAsync(Signals.Patience);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await component.DisposeAsync();
        _stop.Dispose();
    }
}
