using System.Diagnostics.CodeAnalysis;
using Weir.Node.Application.Wiring;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Hosting;

/// <summary>Loads the node's configuration at the start and at each reload.</summary>
/// <param name="remote">The server that supplies the configuration, or null if it is local.</param>
/// <param name="read">Reads the configuration as it is now.</param>
[SuppressMessage("Design", "CA1001", Justification = "A reload may come until the listener closes; nothing is held.")]
internal sealed class LiveConfiguration(
    BuiltNode node, ConfigurationState state, RemoteConfiguration? remote, AdminAccess access,
    Func<ReadConfiguration> read, TimeProvider time)
{
    private const string Part = "node";

    /// <summary>The timeout for reading the configuration at shutdown, so that a hanging mount cannot delay the
    /// stop.</summary>
    private static readonly TimeSpan CheckWithin = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _loading = new(1, 1);
    private volatile IReadOnlyList<ComponentState> _disabled = [];
    private volatile FailedLoad? _failed;

    /// <summary>Raised when a reload begins.</summary>
    public event Action? Reloading;

    /// <summary>Lists the running components and the skipped blocks.</summary>
    public IReadOnlyList<ComponentState> ListAll() => [.. node.Running(), .. _disabled];

    /// <returns>The errors, or an empty list if the configuration was loaded.</returns>
    public async Task<IReadOnlyList<string>> ReloadAsync(CancellationToken cancel)
    {
        Reloading?.Invoke();
        if (remote is not null) await remote.FetchAsync(cancel);
        var loading = await LoadAsync(null, cancel);
        remote?.Settle(loading.Count == 0);
        IReadOnlyList<string> errors =
        [
            .. loading, .. access.TryReload(out var refused) ? [] : new[] { refused },
            .. remote?.Distrust is { } distrust ? new[] { distrust } : [],
        ];
        if (errors.Count == 0) node.Log.Write(LogSeverity.Info, Part, "configuration reloaded");
        else
        {
            state.Refused(errors);
            node.Log.Write(LogSeverity.Error, Part, "the new configuration was not loaded: keeping the previous one",
                new LogField("errors", errors.Count), new LogField("first", errors[0]));
        }

        node.Cluster.Participation.Presence.Changed();
        return errors;
    }

    /// <summary>Loads each new version of a configuration from a URL, until it is cancelled. If the server did not
    /// respond before the start, the sources wait until it does, within a limit.</summary>
    public async Task FollowServerAsync(CancellationToken cancel)
    {
        if (remote is null) return;
        if (node.Graph.StartGate.IsClosed(StartGate.WholeNode))
        {
            if (await remote.AwaitServerAsync(cancel)) await ReloadAsync(cancel);
            await node.Graph.ReleaseSourcesAsync(cancel);
        }

        await remote.FollowAsync(ReloadAsync, cancel);
    }

    /// <param name="next">The configuration to load. If null, it is read under the lock, so that a slow reload cannot
    /// undo a later revision.</param>
    /// <returns>The errors, or an empty list if the configuration was loaded.</returns>
    public async Task<IReadOnlyList<string>> LoadAsync(ReadConfiguration? next, CancellationToken cancel)
    {
        await _loading.WaitAsync(cancel);
        try
        {
            next ??= read();
            var isReload = state.InForce is not null;
            if (isReload) next = next.ToStrict();
            var warnings = new LoadWarnings(next, isStrict: isReload);
            var errors = next.Plans is null ? next.Errors : await node.Graph.LoadAsync(warnings.Plan, cancel);
            next = next.AddFindings(warnings.End());
            foreach (var warning in next.Warnings)
                node.Log.Write(LogSeverity.Warn, "config", "configuration warning", new LogField("warning", warning));

            // Errors in the text are found again when it is read, and unusable settings do not prevent a start.
            var failsStart = errors.Count > 0 && next.Plans is not null && !warnings.HasRejected;
            _failed = failsStart ? new FailedLoad(next.Digest, errors[0]) : null;
            if (errors.Count > 0) return errors;
            _disabled = [.. next.Disabled.Select(StateOf)];
            state.Taken(next);
            LogComponents();
            node.Cluster.Participation.Presence.Changed();
            return errors;
        }
        finally
        {
            _loading.Release();
        }
    }

    /// <summary>Checks the configuration as it is on disk now, without loading it.</summary>
    /// <returns>The first error that a start would have; "" if none is known.</returns>
    public async Task<string> FindStartErrorAsync()
    {
        try
        {
            var next = await Task.Run(read).WaitAsync(CheckWithin, time);
            if (next.Plans is null) return next.Errors[0];

            // Some errors, such as a missing certificate, appear only when the components are created.
            var failed = _failed;
            return failed?.Digest == next.Digest ? failed.Error : "";
        }
        catch (TimeoutException)
        {
            return _failed?.Error ?? "";
        }
    }

    /// <summary>Logs the state of every component at debug level. A reload that enables debug logging does not restart
    /// unchanged components, so the log would otherwise say nothing about them.</summary>
    private void LogComponents()
    {
        if (!node.Log.IsEnabled(LogSeverity.Debug)) return;
        foreach (var component in ListAll())
        {
            node.Log.Write(LogSeverity.Debug, component.Id, "component state",
                new("health", component.Health.State), new("message", component.Health.Message));
        }
    }

    private ComponentState StateOf(DisabledBlock block) => new(
        block.Id, block.Name, new Health(HealthState.Disabled, block.Reason, time.GetUtcNow()), [], null, null, null);

    private sealed record FailedLoad(string Digest, string Error);
}
