using Weir.Node.Collect.Sources;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Docker;

/// <summary>Runs <c>discovery.docker</c>: exports an engine's containers as targets, and updates them within
/// milliseconds of a change.</summary>
/// <remarks>The engine's events determine which containers are queried. All containers are listed when the event stream
/// opens, and every <c>refresh_interval</c>. While the engine is unreachable, the last targets are kept and the
/// component's health shows the error. <see cref="DiscoveredContainers"/> decides how long a container is a
/// target.</remarks>
/// <param name="open">Opens the engine that the options name.</param>
public sealed class DockerDiscovery(IComponentHost host, Func<DockerDiscoveryOptions, DockerEngine> open)
    : Component<DockerDiscoveryOptions>(host), IDiscovery
{
    private volatile DiscoveryRun? _running;
    private readonly RunningArguments<DockerDiscoveryOptions> _arguments = new();

    /// <summary>Returns whether the built-in configuration detected the engine's socket, rather than the user
    /// configuring it.</summary>
    internal Func<bool> IsDefault { get; init; } = () => false;

    /// <summary>Implements <c>optional = true</c>. Null if there is no storage to record that the engine has
    /// existed.</summary>
    internal OptionalEngine? Optional { get; init; }

    /// <summary>Whether the engine is optional and its socket has never existed on this host.</summary>
    internal bool LacksEngine =>
        _arguments.Current is { Optional: true } options && Optional?.IsAbsent(options.Host) == true;

    /// <inheritdoc/>
    public override object? Status => _running?.Status;

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _arguments.RunAsync(
        async (options, either) =>
        {
            if (LacksEngine) Host.NoteListed(); // no engine means no containers, so the empty list is complete
            if (options.Optional && Optional is not null) await Optional.WaitAsync(options.Host, either);
            using var engine = open(options);
            // The previous run's targets stay until the first listing.
            var running = new DiscoveryRun(Host, options, engine, _running)
            {
                IsOptional = IsDefault(),
                OwnId = OwnContainerId.Read(),
            };
            _running = running;
            await running.RunAsync(either);
        }, cancel);

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(DockerDiscoveryOptions options, CancellationToken cancel)
    {
        // Export no targets until the first listing, so that dependent components can be evaluated at once.
        if (_running is null) Host.Export(new DockerDiscoveryExports([]));
        return _arguments.ReplaceAsync(options, goesOn: false);
    }
}
