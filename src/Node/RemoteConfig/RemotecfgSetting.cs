using Weir.Node.Platform;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Protocol.Collectors;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.RemoteConfig;

/// <summary>What the admin endpoint shows of a remote configuration.</summary>
/// <param name="Url">Without credentials.</param>
/// <param name="Hash">Of the newest configuration, as the server names it.</param>
/// <param name="InForceSince">When the one that runs was taken over; null: none runs.</param>
/// <param name="Refused">Why the newest does not run; "" where it does.</param>
internal sealed record RemotecfgStatus(string Url, string Hash, DateTimeOffset? InForceSince, string Refused);

/// <summary>
/// Asks a server for components and lets them run. While no server answers, or what it gives does not work, the last
/// good ones run on; after a restart too.
/// </summary>
/// <remarks>At the start nothing waits for the server: the node's own components run first.</remarks>
internal sealed class RemotecfgSetting : Component<RemotecfgOptions>
{
    // A server that changes its mind all the time must not keep the node busy.
    private static readonly TimeSpan GapMin = TimeSpan.FromSeconds(1);

    // The server is to show what is wrong, not all of it.
    private const int ErrorMax = 4096;

    private readonly NodeFacts _node;
    private readonly CollectorClient _client;
    private readonly WakeSignal _wake;
    private readonly RemotecfgMetrics _metrics;
    private volatile RemotecfgOptions _options = new();
    private volatile bool _triesAgain;
    private volatile RemotecfgStatus? _status;

    // Of the loop alone.
    private (string Server, string Id) _asked;
    private OlderServer _olderServer;
    private string? _inForce;
    private string _hash = "";
    private ConfigurationOutcome _outcome;
    private string _error = "";
    private CollectorAnswer? _refused;
    private bool _isRegistered;

    public RemotecfgSetting(IComponentHost host, NodeFacts node)
        : base(host)
    {
        _node = node;
        _client = new CollectorClient(host.Time);
        _olderServer = new OlderServer(_client);
        _wake = new WakeSignal(host.Time);
        _metrics = new RemotecfgMetrics(host.Events.Metrics, host.Time);
    }

    public override object? Status => _status;

    /// <summary>What was refused may work now: a port is free, or a file is there.</summary>
    public override void Reloaded()
    {
        _triesAgain = true;
        _wake.Pulse();
    }

    public override async Task RunAsync(CancellationToken cancel)
    {
        if (ReferenceEquals(_node, NodeFacts.None))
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
            await _wake.WaitAsync(options.PollFrequency);
        }
    }

    public override ValueTask DisposeAsync()
    {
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
            _olderServer = new OlderServer(_client);
            if (_inForce is null) await RestoreAsync(copy, cancel);
        }

        if (_triesAgain && _refused is { } refused) await TakeAsync(refused, copy, cancel);
        _triesAgain = false;
        try
        {
            _metrics.Asked();
            if (await AskAsync(options, id, cancel) is { } answer) await TakeAsync(answer, copy, cancel);
            ReportOutcome();
        }
        catch (CollectorException failed)
        {
            _isRegistered = false; // it may have lost what it knew
            _metrics.Failed();
            _metrics.Settled(false);
            var fault = failed.Fault.With(_inForce is null ? "idle" : "cached", true);
            Host.Report([_inForce is null ? fault : fault with { Level = FaultLevel.Warning }], "");
        }

        _status = new RemotecfgStatus(CollectorClient.Shown(options), _hash, _metrics.TakenAt, _error);
    }

    /// <returns>Null: nothing has changed.</returns>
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
            _olderServer.CheckAgain();
            await _client.RegisterAsync(options, new CollectorRegistration(id, name, attributes), cancel);
            _isRegistered = true;
        }

        var sent = await _olderServer.AdaptAsync(options, id, attributes, cancel);
        var answer = await _client.AskAsync(
            options, new CollectorRequest(id, _hash, sent)
            {
                Outcome = _outcome, Error = _error, Trouble = await _node.ReadTroubleAsync(cancel),
            },
            cancel);
        return answer.IsUnchanged ? null : answer;
    }

    /// <summary>Runs what the server gives, or keeps what runs.</summary>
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
        if (before != (_hash, _outcome, _error)) _wake.Pulse(); // the server learns at once what became of it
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
            if (copy.Read() is { } text) await RunAsync(text, cancel);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            Log.Write(LogSeverity.Warn, Id, "the last good configuration cannot be read: fetching it from the server",
                new LogField("error", unreadable.Message));
        }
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

    /// <summary>There is no server any more: what it gave ends.</summary>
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
