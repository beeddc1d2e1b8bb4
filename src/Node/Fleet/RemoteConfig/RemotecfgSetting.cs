using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Collectors;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>The status of <c>remotecfg</c> in the admin API.</summary>
/// <param name="Url">The server's URL without credentials.</param>
/// <param name="Hash">The server's hash of the newest configuration.</param>
/// <param name="InForceSince">When the running remote configuration was loaded, or null if none is running.</param>
/// <param name="Refused">Why the newest configuration was rejected, or "" if it is running.</param>
internal sealed record RemotecfgStatus(string Url, string Hash, DateTimeOffset? InForceSince, string Refused);

/// <summary>Runs <c>remotecfg</c>: fetches components from a server and runs them. If the server is unreachable or its
/// configuration fails, the last good components keep running, also after a restart.</summary>
/// <remarks>The start does not wait for the server, so the node's own components run first. The cached components
/// start too, but their sources wait at the <see cref="StartGate"/> until the server has responded.</remarks>
internal sealed class RemotecfgSetting : Component<RemotecfgOptions>
{
    // The least time between two polls, so that a constantly changing configuration cannot keep the node busy.
    private static readonly TimeSpan GapMin = TimeSpan.FromSeconds(1);

    // The most characters of error text that are reported to the server.
    private const int ErrorMax = 4096;

    // The start of the ids of the remote components.
    private const string Scope = RemotecfgOptions.BlockName + "/";

    private readonly CollectorFacts _node;
    private readonly CollectorClient _client;
    private readonly WakeSignal _wake;
    private readonly RemotecfgMetrics _metrics;
    private volatile RemotecfgOptions _options = new();
    private volatile bool _triesAgain;
    private volatile RemotecfgStatus? _status;

    // Only the polling loop uses the following fields.
    private (string Server, string Id) _asked;
    private string? _inForce;
    private string _hash = "";
    private ConfigurationOutcome _outcome;
    private string _error = "";
    private CollectorAnswer? _refused;
    private bool _isRegistered;
    private ITimer? _holdTimer; // ends the wait of the cached sources

    public RemotecfgSetting(IComponentHost host, CollectorFacts node)
        : base(host)
    {
        _node = node;
        _client = new CollectorClient(host.Time);
        _wake = new WakeSignal(host.Time);
        _metrics = new RemotecfgMetrics(host.Events.Metrics, host.Time);
    }

    public override object? Status => _status;

    private bool AreSourcesHeld => _holdTimer is not null && Host.StartGate?.IsClosed(Scope) == true;

    /// <summary>Retries a rejected configuration after a reload, because a port may now be free or a file may now
    /// exist.</summary>
    public override void Reloaded()
    {
        _triesAgain = true;
        _wake.Pulse();
    }

    public override async Task RunAsync(CancellationToken cancel)
    {
        if (ReferenceEquals(_node, CollectorFacts.None))
        {
            Host.Report([RolloutFaults.RemoteNotTested.Create()], "");
            await base.RunAsync(cancel);
        }

        await using var stopping = cancel.Register(_wake.Pulse);
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            var options = _options;
            if (options.Url.Length > 0) await FollowAsync(options, cancel);
            else await LeaveAsync(cancel);
            await Task.Delay(GapMin, Time, cancel);
            await _wake.WaitAsync(AreSourcesHeld ? GapMin : options.PollFrequency);
        }
    }

    public override ValueTask DisposeAsync()
    {
        _holdTimer?.Dispose(); // the gate stays closed, because the remote sources may stop after this component
        _client.Dispose();
        _wake.Dispose();
        return base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(RemotecfgOptions options, CancellationToken cancel)
    {
        if (options.PublicKeyFile.Length > 0 && KeyFile.ProblemOf(options.PublicKeyFile) is { } unusable)
            throw new ComponentException(unusable);
        _options = options;
        _wake.Pulse();
        return ValueTask.CompletedTask;
    }

    private async Task FollowAsync(RemotecfgOptions options, CancellationToken cancel)
    {
        var (server, id) = (CollectorClient.GetBaseUrl(options), options.Id.Length > 0 ? options.Id : _node.Id);
        var copy = new LastGoodCopy(_node.Folder, server, id);
        if (_asked != (server, id))
        {
            (_asked, _isRegistered) = ((server, id), false);
            (_hash, _outcome, _error, _refused) = ("", default, "", null);
            if (_inForce is null) await RestoreAsync(copy, cancel);
        }

        if (_triesAgain && _refused is { } refused) await TakeAsync(refused, copy, cancel);
        _triesAgain = false;
        try
        {
            _metrics.Asked();
            var answer = await AskAsync(options, id, cancel);
            _holdTimer?.Dispose(); // the time limit is for the server's response, and not for the load
            if (answer is not null) await TakeAsync(answer, copy, cancel);
            ReleaseSources();
            ReportOutcome();
        }
        catch (CollectorException failed)
        {
            if (failed.IsRefused) ReleaseSources();
            _isRegistered = false; // the server may have lost the registration
            _metrics.Failed();
            _metrics.Settled(false);
            var fault = failed.Fault.With(_inForce is null ? "idle" : "cached", true);
            Host.Report([_inForce is null ? fault : fault with { Level = FaultLevel.Warning }], "");
        }

        _status = new RemotecfgStatus(CollectorClient.Shown(options), _hash, _metrics.TakenAt, _error);
    }

    /// <returns>Null if the configuration is unchanged.</returns>
    private async Task<CollectorAnswer?> AskAsync(RemotecfgOptions options, string id, CancellationToken cancel)
    {
        var hostName = HostName.Read(_node.HostNameForm).Value;
        var attributes = new Dictionary<string, string>(options.Attributes, StringComparer.Ordinal)
        {
            [FileSelection.HostAttribute] = hostName,
            [RemotecfgOptions.Reserved + "os"] = "linux",
            [RemotecfgOptions.Reserved + "version"] = NodeVersion.Number,
        };
        if (!_isRegistered)
        {
            var name = options.Name.Length > 0 ? options.Name : hostName;
            await _client.RegisterAsync(options, new CollectorRegistration(id, name, attributes), cancel);
            _isRegistered = true;
        }

        var answer = await _client.AskAsync(
            options, new CollectorRequest(id, _hash, attributes)
            {
                Outcome = _outcome, Error = _error, Trouble = await _node.ReadTroubleAsync(cancel),
            },
            cancel);
        return answer.IsUnchanged ? null : answer;
    }

    /// <summary>Loads the server's configuration. If that fails, the running one is kept.</summary>
    private async Task TakeAsync(CollectorAnswer answer, LastGoodCopy copy, CancellationToken cancel)
    {
        var before = (_hash, _outcome, _error);
        var distrust = SignedText.ProblemOf(answer.Content, _options.PublicKeyFile);
        var errors = distrust is not null ? Refuse([$"the configuration cannot be trusted: {distrust}"])
            : answer.Content == _inForce ? [] : await RunAsync(answer.Content, cancel);
        _hash = answer.Hash;
        _error = string.Join('\n', errors);
        if (_error.Length > ErrorMax) _error = _error[..ErrorMax];
        _outcome = errors.Count == 0 ? ConfigurationOutcome.Applied : ConfigurationOutcome.Failed;
        _refused = errors.Count == 0 ? null : answer;
        if (errors.Count == 0) await KeepAsync(copy, answer.Content, cancel);
        if (before != (_hash, _outcome, _error)) _wake.Pulse(); // report the outcome to the server at once
    }

    private async Task<IReadOnlyList<string>> RunAsync(string text, CancellationToken cancel)
    {
        var errors = await Host.ReshapeAsync(new ServedConfiguration(new SourceFile(Id, text)), cancel);
        if (errors.Count == 0)
        {
            _inForce = text;
            _metrics.Taken();
            Log.Write(LogSeverity.Info, Id, "remote configuration loaded");
            return errors;
        }

        return Refuse(errors);
    }

    private IReadOnlyList<string> Refuse(IReadOnlyList<string> errors)
    {
        _metrics.Failed();
        Log.Write(LogSeverity.Error, Id,
            "the new remote configuration was not loaded: keeping the previous one",
            new LogField("errors", errors.Count), new LogField("first", errors[0]));
        return errors;
    }

    private async Task RestoreAsync(LastGoodCopy copy, CancellationToken cancel)
    {
        try
        {
            if (copy.Read() is not { } text) return;
            HoldSources();
            await RunAsync(text, cancel);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            Log.Write(LogSeverity.Warn, Id, "the last good configuration cannot be read: fetching it from the server",
                new LogField("error", unreadable.Message));
        }
    }

    private void HoldSources()
    {
        var gate = Host.StartGate;
        if (gate is null) return;
        gate.Close(Scope);
        _holdTimer?.Dispose();
        _holdTimer = Time.CreateTimer(_ => gate.Open(Scope), null, StartGate.WaitMax, Timeout.InfiniteTimeSpan);
    }

    private void ReleaseSources()
    {
        _holdTimer?.Dispose();
        _holdTimer = null;
        Host.StartGate?.Open(Scope);
    }

    private async Task KeepAsync(LastGoodCopy copy, string text, CancellationToken cancel)
    {
        try
        {
            if (copy.Read() != text) await copy.KeepAsync(text, cancel);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            Log.Write(LogSeverity.Warn, Id,
                "the configuration cannot be cached: after a restart the node needs the server",
                new LogField("error", unwritable.Message));
        }
    }

    /// <summary>Stops the remote components after <c>url</c> has been removed.</summary>
    private async Task LeaveAsync(CancellationToken cancel)
    {
        if (_inForce is { Length: > 0 }) await RunAsync("", cancel);
        (_asked, _inForce, _status) = (default, null, null);
        Host.Report(HealthState.Healthy, "disabled: url is not set");
    }

    private void ReportOutcome()
    {
        var isInForce = _outcome != ConfigurationOutcome.Failed;
        _metrics.Settled(isInForce);
        var rejection = RolloutFaults.RemoteNotLoaded.Create()
            .With("cached", _inForce is not null).With("error", _error.Split('\n')[0]);
        Host.Report(isInForce ? [] : [rejection], "the latest remote configuration is running");
    }
}
