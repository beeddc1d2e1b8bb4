using Google.Protobuf;
using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Follows the events of one container engine, and keeps its record. It has its own event stream, so that it
/// depends neither on the targets of a component nor on backpressure. Thread-safe.</summary>
internal sealed class EngineWatch : IServicePlatform
{
    /// <summary>The limit on containers inspected in one poll.</summary>
    private const int InspectedMax = 512;

    /// <summary>The limit on reported exits without a known cause; the newest are kept. They must leave room for real
    /// findings in a report.</summary>
    private const int UnexplainedMax = HostCheckLimits.ReadingsMax / 2;

    /// <summary>Events within this period share one write of the record and one poll.</summary>
    private static readonly TimeSpan UpdateGap = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    /// <summary>Events count as replayed if they arrive within this time after the stream opened, or after the previous
    /// replayed event.</summary>
    private static readonly TimeSpan ReplayWithin = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Signal _recordChanged = new();
    private readonly Signal _stopped = new();
    private readonly string _address;
    private readonly HttpClientOptions _http;
    private readonly Signal _changed;
    private readonly TimeProvider _time;
    private readonly RecordFile _file;
    private readonly EngineRecord _record;
    private readonly ContainerHistory _history;
    private readonly ContainerLives _lives;
    private long _latest;
    private long? _connectedAt;
    private string? _error;
    private volatile bool _hasConnected;
    private volatile bool _isLookRequested;

    /// <param name="changed">Is set when the readings have changed.</param>
    /// <param name="folder">The folder for the record file; null keeps the record only in memory.</param>
    public EngineWatch(string address, HttpClientOptions http, Signal changed, TimeProvider time, string? folder = null)
    {
        _http = http;
        _address = address;
        _changed = changed;
        _time = time;
        _file = new RecordFile(folder, address);
        _record = _file.Load();
        _history = new ContainerHistory(_record);
        _lives = new ContainerLives(_record);
        if (_record.LastEventNs == 0) _record.LastEventNs = CrashWindowStart;
        _latest = _record.LastEventNs;
    }

    public PlatformKind Kind => PlatformKind.Containers;

    /// <summary>Is called at once when there may be a new deploy.</summary>
    public Action? Deployed { get; init; }

    /// <summary>The socket of the host's D-Bus system bus; null if the bus is not to be queried.</summary>
    public string? BusSocket { get; init; }

    public bool HasConnected => _hasConnected;

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    private long CrashWindowStart => UnixNanoseconds.Of(_time.GetUtcNow() - HostCheckLimits.CrashWindow);

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await new EngineEventFeed(FollowAsync, NoteOutcome, _time).RunAsync(cancel);
        }
        finally
        {
            if (_hasConnected) Save();
        }
    }

    public EngineRecord CopyRecord()
    {
        lock (_gate) return _record.Clone();
    }

    public List<Deploy> ListDeploys()
    {
        var from = Now - Deploys.KeptMs;
        lock (_gate)
            return [.. _record.Services.Values.SelectMany(known => known.Deploys).Where(deploy => deploy.At > from)];
    }

    public List<ServiceEvent> ListEvents()
    {
        var from = Now - Deploys.KeptMs;
        lock (_gate) return [.. _record.Events.Where(known => known.At > from)];
    }

    public List<(ServiceKey Service, string Instance)>? ListNames()
    {
        lock (_gate)
        {
            var containers = _record.Containers.Values.Concat(_record.Removed.Values);
            return _record.Since == 0 ? null : [.. containers.Select(known => (known.GetServiceKey(), known.Name))];
        }
    }

    /// <summary>Requests a poll, after a caller has noticed a change for which the engine has no event.</summary>
    public void RequestLook()
    {
        _isLookRequested = true;
        _recordChanged.Set();
    }

    public Task<List<InstancePart>?> ListAsync(Func<InstancePart, bool> needsDetails) =>
        new ServiceContainers(this, _time).ListAsync(needsDetails);

    public DateTimeOffset? FindNextChange(DateTimeOffset after)
    {
        lock (_gate)
        {
            var outages = OutageRules.Decide(_record, Now).Concat(ContainerShortfalls.List(_record));
            var otherChanges = _history.ListLoopEnds().Append(_lives.Removed.UndecidedUntil);
            return ServiceJudge.FindNext(outages.Select(ServiceJudge.GetAlertAt).Concat(otherChanges), after);
        }
    }

    public HostReport Read()
    {
        lock (_gate)
        {
            var report = new HostReport { Readings = { _history.Read(_time.GetUtcNow()), ReadOutages(Now) } };
            var services = new ServiceHistory(_record);
            foreach (var reading in report.Readings) services.AddTo(reading);
            if (_connectedAt is null) report.Unsettled.Add([HostCheck.Health, HostCheck.Down]);
            else report.CheckedPlatforms.Add(Kind);
            if (Now < _lives.Removed.UndecidedUntil) report.Unsettled.Add(HostCheck.Down);
            report.RemovedServices.Add(services.ListRemoved(Now));
            // An engine keeps only its last 256 events, so incidents from before the record may be unknown.
            var age = TimeSpan.FromMilliseconds(_record.Since == 0 ? 0 : Math.Abs(Now - _record.Since));
            if (age < HostCheckLimits.CrashWindow || _connectedAt is null
                || _time.GetElapsedTime(_connectedAt.Value) < HostCheckLimits.RestartDelayMax)
                report.Unsettled.Add(HostCheck.Crashes);
            report.KnowsContainerKills = age >= HostCheckLimits.KillWindow;
            report.Gaps.Add(ListGaps(age)
                .Select(reason => new HostGap { Subject = new DisplayUrl(_address).Bare, Reason = reason }));
            return report;
        }
    }

    /// <exception cref="IOException">The address or a certificate is unusable.</exception>
    public DockerEngine Connect()
    {
        try
        {
            return DockerEngine.Connect(_address, _http, _time);
        }
        catch (ComponentException unusable)
        {
            throw new IOException(unusable.Message, unusable);
        }
    }

    private IEnumerable<string> ListGaps(TimeSpan recordAge)
    {
        if (_error is not null) yield return _error;
        if (_file.Error is not null) yield return $"cannot store which services should be running: {_file.Error}";
        if (_file.WasUnreadable && recordAge < HostCheckLimits.KillWindow)
            yield return "the record of its services was unreadable, so only those that run now are expected";
    }

    private IEnumerable<HostReading> ReadOutages(long now)
    {
        var unexplained = 0;
        foreach (var outage in Enumerable.Reverse(OutageRules.Decide(_record, now)))
        {
            if (ServiceJudge.GetAlertAt(outage) == ServiceJudge.Never && ++unexplained > UnexplainedMax) continue;
            yield return ServiceJudge.CreateReading(outage, now, isConnected: _connectedAt is not null);
        }

        var lasting = ContainerShortfalls.List(_record).Where(outage => ServiceJudge.IsLasting(outage.Since, now));
        foreach (var outage in lasting)
            yield return ServiceJudge.CreateReading(outage, now, isConnected: _connectedAt is not null);
    }

    private async Task FollowAsync(Action opened, CancellationToken cancel)
    {
        using var engine = Connect();
        await LookAsync(engine, isFirst: true, cancel);
        // At the first connection to Podman, replay only the events of the crash window. It keeps all events on disk,
        // including one for each health check.
        if (engine.Kind == EngineKind.Podman && !_hasConnected) _latest = Math.Max(_latest, CrashWindowStart);
        // Polls are cancelled with the stream, because systemd's socket would queue a pending request for the next
        // engine process.
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] loops =
            [ReadEventsAsync(engine, opened, both.Token), UpdateRecordAsync(both.Token), ConfirmStopsAsync(both.Token)];
        var ended = await Task.WhenAny(loops);
        await both.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate) _record.LeftAt = Now;
        await ended;
    }

    private Task ReadEventsAsync(DockerEngine engine, Action opened, CancellationToken cancel)
    {
        var resumed = _latest;
        var openedAt = UnixNanoseconds.Of(_time.GetUtcNow());
        var replay = new Deadline(_time, TimeSpan.Zero);
        // The last known event is requested again, to see whether the engine still has it.
        return new ClassifiedEvents(engine, ReceiveAsync, _time).FollowAsync(resumed - 1, NoteOpened, cancel);

        void NoteOpened()
        {
            replay = new Deadline(_time, ReplayWithin);
            opened();
        }

        async ValueTask ReceiveAsync(ClassifiedEvent classified, CancellationToken stop)
        {
            var now = UnixNanoseconds.Of(_time.GetUtcNow());
            var sentAt = classified.Message.TimeNano is (long nanoseconds and > 0) ? nanoseconds : now;
            var isReplayed = replay.Left > TimeSpan.Zero;
            if (sentAt == resumed)
            {
                lock (_gate) _lives.NoteSameEngine();
                _recordChanged.Set();
                return;
            }

            if (isReplayed && sentAt < resumed) return;
            // Use the engine's timestamp only for replayed events, because the clock of a remote engine can differ.
            var at = UnixNanoseconds.ToTime(isReplayed ? Math.Min(sentAt, now) : now);
            bool needsDetails;
            lock (_gate) needsDetails = _lives.NeedsDetails(classified);
            var details = needsDetails ? await engine.TryInspectAsync(classified.Message.GetContainerId(), stop) : null;
            _latest = sentAt;
            Take(classified, details, at);
            if (details is not null) Deployed?.Invoke();
            if (isReplayed && sentAt < openedAt) replay = new Deadline(_time, ReplayWithin);
        }
    }

    private void Take(ClassifiedEvent classified, ContainerDetails? details, DateTimeOffset at)
    {
        var project = ContainerOwner.Find(classified.Message).Project;
        lock (_gate)
        {
            if (_history.Take(classified, at)) _changed.Set();
            var hadFailure = HasFailure();
            if (!_lives.Take(classified, details, at.ToUnixTimeMilliseconds())) return;
            _record.LastEventNs = _latest;
            _recordChanged.Set();
            if (hadFailure || HasFailure()) _changed.Set();
            if (classified.Message.Action is "stop" or "die") _stopped.Set();
        }

        bool HasFailure() => _record.Containers.Values.Concat(_record.Removed.Values)
            .Any(known => (known.HasFailed() || known.IsReplacement) && known.Project == project);
    }

    /// <summary>Confirms that container stops were planned, by checking that the engine still accepts connections. It
    /// does not wait for the next poll, because a reboot can follow a stop at once.</summary>
    private async Task ConfirmStopsAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _stopped.WaitAsync(Timeout.InfiniteTimeSpan, _time, cancel);
            Dictionary<string, long> stops;
            lock (_gate) stops = _lives.Stops.ListUnconfirmed();
            if (stops.Count == 0) continue;
            if (await SystemShutdown.MayHaveBegunAsync(BusSocket, _time, cancel)) continue;
            try
            {
                using var engine = Connect();
                await engine.ListMatchingAsync("id", stops.Keys.First(), cancel);
                lock (_gate) _lives.Stops.Confirm(stops);
                _recordChanged.Set();
            }
            catch (IOException)
            {
                // The engine may be shutting down, so the next poll decides.
            }
        }
    }

    /// <summary>Saves the record, and polls the engine when its events leave a state uncertain. On a quiet host, the
    /// loop sleeps.</summary>
    private async Task UpdateRecordAsync(CancellationToken cancel)
    {
        while (true)
        {
            Save();
            await Task.Delay(UpdateGap, _time, cancel);
            long? dueInMs;
            lock (_gate) dueInMs = _isLookRequested ? 0 : _lives.FindNextLook() - Now;
            if (dueInMs <= 0)
            {
                await LookAgainAsync(cancel);
                continue;
            }

            var rest = _file.Error is null ? Timeout.InfiniteTimeSpan : RetryAfter;
            if (dueInMs > 0) rest = TimeSpan.FromMilliseconds(Math.Min(dueInMs.Value, PhaseRules.ConfirmAfterMs));
            var hasChanged = await _recordChanged.WaitAsync(rest, _time, cancel);
            if (!hasChanged && dueInMs <= PhaseRules.ConfirmAfterMs) await LookAgainAsync(cancel);
        }
    }

    private async Task LookAgainAsync(CancellationToken cancel)
    {
        try
        {
            _isLookRequested = false;
            // Use a new connection. While Docker shuts down, it still serves open connections, but accepts no new ones.
            using var engine = Connect();
            await LookAsync(engine, isFirst: false, cancel);
        }
        catch (IOException)
        {
            await _recordChanged.WaitAsync(RetryAfter, _time, cancel); // the event stream reports a lasting failure
        }
    }

    private async Task LookAsync(DockerEngine engine, bool isFirst, CancellationToken cancel)
    {
        var now = Now;
        lock (_gate) _lives.BeginLook(now);
        var containers = await engine.ListAllAsync(cancel);
        if (isFirst) await engine.AddHealthAsync(containers, cancel);
        var look = new EngineLook(containers, now) { IsFirst = isFirst, IsPodman = engine.Kind == EngineKind.Podman };
        List<string> unclear;
        lock (_gate) unclear = _lives.ListUnclear(look);
        foreach (var id in unclear.Take(InspectedMax))
        {
            var details = await engine.TryInspectAsync(id, cancel);
            if (details is not null) look.Details[id] = details;
        }

        lock (_gate)
        {
            if (isFirst) _history.TakeList(containers);
            _lives.TakeLook(look);
        }

        _changed.Set();
        Deployed?.Invoke();
    }

    private void Save()
    {
        byte[] content;
        lock (_gate) content = _record.ToByteArray();
        _file.Save(content);
    }

    private void NoteOutcome(IOException? failure)
    {
        var error = failure is null ? null : $"cannot follow its containers: {failure.Message}";
        lock (_gate)
        {
            if (error != _error || (failure is null && _connectedAt is null)) _changed.Set();
            _connectedAt = failure is null ? _connectedAt ?? _time.GetTimestamp() : null;
            if (failure is null) _hasConnected = true;
            _error = error;
        }
    }
}
