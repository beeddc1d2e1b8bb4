using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Polling;

/// <summary>A component that polls an external resource, such as a file, a URL or a name, and exports the result. If a
/// poll fails, the last result stays exported, and the component's health gives the reason.</summary>
public abstract class PolledComponent<TOptions> : Component<TOptions>
    where TOptions : class
{
    // The minimum time between polls, so that a file that is written in many pieces does not keep the node polling
    // constantly.
    private static readonly TimeSpan GapMin = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly WakeSignal _wake;
    private TOptions? _options;

    protected PolledComponent(IComponentHost host)
        : base(host) => _wake = new WakeSignal(Time);

    /// <summary>The kind of fault that is reported when a poll fails with a <see cref="ComponentException"/> that has
    /// no fault of its own.</summary>
    private protected virtual FaultKind FailureKind => DiscoveryFaults.FileUnusable;

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        await using var stopping = cancel.Register(_wake.Pulse);
        try
        {
            while (true)
            {
                await _wake.WaitAsync(CommonPeriod.Rest(PeriodOf(Volatile.Read(ref _options)!), Time));
                cancel.ThrowIfCancellationRequested();
                await LookAgainAsync(cancel);
                await Task.Delay(GapMin, Time, cancel);
            }
        }
        finally
        {
            Wake(); // a poll that has crashed is repeated at the restart, not an interval later
        }
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _gate.Dispose();
        _wake.Dispose();
        return base.DisposeAsync();
    }

    /// <summary>Returns the polling interval.</summary>
    protected abstract TimeSpan PeriodOf(TOptions options);

    /// <summary>Polls once, and exports the result. Never called concurrently.</summary>
    /// <exception cref="ComponentException">The resource, or a part of it, cannot be read. The parts that were read may
    /// already have been exported.</exception>
    protected abstract ValueTask LookAsync(TOptions options, CancellationToken cancel);

    /// <summary>Polls at once, because dependent components cannot be evaluated without the result. The new arguments
    /// are rejected if that poll fails.</summary>
    protected override async ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            await LookAsync(options, cancel);
            Volatile.Write(ref _options, options);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Adopts new arguments without polling. The poll follows as soon as the component runs.</summary>
    protected void Follow(TOptions options)
    {
        Volatile.Write(ref _options, options);
        Wake();
    }

    /// <summary>Requests a poll now, instead of at the end of the interval.</summary>
    protected void Wake() => _wake.Pulse();

    private protected void Report(ComponentException failure) =>
        Host.Report([failure.Fault ?? FailureKind.Create().With("error", failure.Message)]);

    private async ValueTask LookAgainAsync(CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            await LookAsync(_options!, cancel);
            if (this is IDiscovery) Host.NoteListed();
        }
        catch (ComponentException failure)
        {
            Report(failure);
        }
        finally
        {
            _gate.Release();
        }
    }
}
