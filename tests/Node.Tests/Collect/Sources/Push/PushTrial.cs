using Weir.Node.Collect.Sources.Push;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>A source that takes pushes, behind a real socket.</summary>
public abstract class PushTrial(string component) : IAsyncLifetime
{
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    private protected static ApiHttpOptions Loopback => new() { Address = "127.0.0.1", Port = 0 };

    private protected CollectingReceiver Receiver { get; } = new();

    private protected RecordingHost Host { get; } = new(component);

    private protected MemoryPositions Positions { get; } = new();

    private protected HttpClient Client { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        Client.Dispose();
    }

    private protected async Task StartAsync(IComponent source, object options)
    {
        await source.ApplyAsync(options, default);
        _running = source.RunAsync(_stop.Token);
        await Host.ReportedAsync(HealthState.Healthy, "listens");
        Client.BaseAddress = ((ApiStatus)source.Status!).Address;
    }
}
