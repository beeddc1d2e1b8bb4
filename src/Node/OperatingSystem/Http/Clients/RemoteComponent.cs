using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>A component that polls a server, and keeps the latest response.</summary>
public abstract class RemoteComponent<TOptions>(IComponentHost host) : PolledComponent<TOptions>(host)
    where TOptions : class
{
    private readonly RemoteText _text = new(host.Time);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _text.Dispose();
        return base.DisposeAsync();
    }

    /// <summary>Returns the request to make, and how often to make it.</summary>
    protected abstract RemoteOptions RequestOf(TOptions options);

    /// <summary>Processes a response of the server. Never called concurrently.</summary>
    /// <exception cref="ComponentException">The response cannot be used. Nothing has changed.</exception>
    protected abstract void Take(TOptions options, string answer);

    private protected override FaultKind FailureKind => DiscoveryFaults.RequestFailed;

    /// <inheritdoc/>
    protected sealed override TimeSpan PeriodOf(TOptions options) => RequestOf(options).PollFrequency;

    /// <inheritdoc/>
    protected sealed override async ValueTask LookAsync(TOptions options, CancellationToken cancel) =>
        Take(options, await _text.AskAsync(RequestOf(options), null, cancel));
}
