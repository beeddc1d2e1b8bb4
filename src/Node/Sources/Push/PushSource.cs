using System.Net;
using System.Net.Sockets;
using Weir.Node.Platform.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Push;

/// <summary>What the admin endpoint shows of a source that takes pushes.</summary>
/// <param name="Address">Where it listens, with its port; null: it does not.</param>
public sealed record ApiStatus(Uri? Address);

/// <summary>Listens for pushes, and answers when the spool has them.</summary>
/// <remarks>Arguments that are not the listener's leave it alone.</remarks>
/// <param name="what">What everybody who reaches it may push.</param>
internal abstract class PushSource<TOptions>(
    IComponentHost host, ISourcePositions positions, ApiMetrics metrics, string what)
    : Component<TOptions>(host), IProgressSource
    where TOptions : class, IPushListenerOptions
{
    private readonly RunningArguments<TOptions> _arguments = new();
    private readonly ListenerProgress _progress = new(host.Time);
    private volatile ApiServer? _server;

    /// <summary>An <see cref="ApiStatus"/>.</summary>
    public override object? Status => new ApiStatus(_server?.Address);

    protected ApiMetrics Metrics => metrics;

    /// <summary>Bounds all pushes together.</summary>
    protected PushBudget Budget { get; } = new(host);

    /// <summary>Those in force.</summary>
    protected TOptions Arguments => _arguments.Current!;

    public SourceProgress ReadProgress() => _progress.Read();

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel)
    {
        var intake = new PushIntake(Host, positions, OpenTarget) { Progress = _progress };
        return intake.RunAsync(either => ServeAsync(intake, either), cancel);
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel) =>
        _arguments.ReplaceAsync(options, goesOn: _arguments.Current is { } before
            && OptionEquality.AreEqual(before.Http, options.Http) && before.MessageSizeMax == options.MessageSizeMax
            && before.GracefulShutdownTimeout == options.GracefulShutdownTimeout);

    protected abstract IPushTarget OpenTarget();

    protected abstract PushRoutes MakeRoutes(PushIntake intake, PushAccess access);

    private Task ServeAsync(PushIntake intake, CancellationToken cancel) => _arguments.RunAsync(
        async (options, either) =>
        {
            var address = new ListenAddress(options.Http.Address, options.Http.Port);
            try
            {
                await ListenAsync(address, options, intake, either);
            }
            catch (Exception failed) when (failed is IOException or SocketException or UnauthorizedAccessException)
            {
                Host.Report([ListenErrors.Classify(failed, address.ToString())]);
                await Task.Delay(ListenErrors.RetryDelay, Time, either);
            }
        }, cancel);

    private async Task ListenAsync(ListenAddress address, TOptions options, PushIntake intake, CancellationToken cancel)
    {
        var endpoint = await address.ResolveAsync(cancel);
        var routes = MakeRoutes(intake, new PushAccess(options.Http.Auth));
        var settings = ListenerSettings.Of(options) with { Time = Time, Progress = _progress, Log = Log };
        await using var server = new ApiServer(endpoint, settings, routes.Map);
        await server.StartAsync(cancel);
        _server = server;
        if (!options.AsksWho && !IPAddress.IsLoopback(endpoint.Address))
        {
            Log.Write(LogSeverity.Warn, Id, $"anyone who can reach this address can push {what}: add http {{ auth {{ "
                + "bearer_token_file = … } }, or listen on 127.0.0.1",
                new LogField("address", server.Address));
        }

        Host.Report(HealthState.Healthy, $"listens on {server.Address}");
        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, cancel);
        }
        finally
        {
            _server = null;
        }
    }
}
