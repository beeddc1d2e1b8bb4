using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>A push source's status in the admin API.</summary>
/// <param name="Address">The address and port that the source listens on, or null if it is not listening.</param>
public sealed record ApiStatus(Uri? Address);

/// <summary>Listens for pushes, and responds once they are in the spool.</summary>
/// <remarks>A reload restarts the listener only if the listener's own arguments changed.</remarks>
/// <param name="what">Describes the pushed data, for the warning about an unauthenticated listener.</param>
internal abstract class PushSource<TOptions>(
    IComponentHost host, ISourcePositions positions, ApiMetrics metrics, string what)
    : Component<TOptions>(host), IProgressSource
    where TOptions : class, IPushListenerOptions
{
    private readonly RunningArguments<TOptions> _arguments = new();
    private readonly ListenerProgress _progress = new(host.Time);
    private readonly HttpListeners _listeners = new(host);

    /// <summary>An <see cref="ApiStatus"/>.</summary>
    public override object? Status => new ApiStatus(_listeners.FindAddress());

    protected ApiMetrics Metrics => metrics;

    /// <summary>The memory budget that all of this source's pushes share.</summary>
    protected PushBudget Budget { get; } = new(host);

    /// <summary>The current arguments.</summary>
    protected TOptions Arguments => _arguments.Current!;

    public SourceProgress ReadProgress() => _progress.Read();

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel)
    {
        var intake = new PushIntake(Host, positions, OpenTarget) { Progress = _progress };
        return intake.RunAsync(
            either => _listeners.RunAsync(_arguments, options => new() { [""] = Plan(options, intake) }, either),
            cancel);
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel) =>
        _arguments.ReplaceAsync(options, goesOn: _arguments.Current is { } before
            && OptionEquality.AreEqual(before.Http, options.Http) && before.MessageSizeMax == options.MessageSizeMax
            && before.GracefulShutdownTimeout == options.GracefulShutdownTimeout);

    protected abstract IPushTarget OpenTarget();

    protected abstract PushRoutes MakeRoutes(PushIntake intake, PushAccess access);

    private HttpListenerPlan Plan(TOptions options, PushIntake intake) => new(
        new ListenAddress(options.Http.Address, options.Http.Port),
        ListenerSettings.Of(options) with { Time = Time, Progress = _progress, Log = Log },
        () => MakeRoutes(intake, new PushAccess(options.Http.Auth)).Map,
        options.AsksWho ? null : $"anyone who can reach this address can push {what}: add http {{ auth {{ "
            + "bearer_token_file = … } }, or listen on 127.0.0.1");
}
