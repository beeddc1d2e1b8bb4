using Weir.Node.Docker;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.HostChecks;

/// <summary>Follows the events of one container engine. It has a stream of its own, so that it depends neither on the
/// targets of a component nor on backpressure. Any thread.</summary>
/// <param name="changed">Is set when the readings have changed.</param>
internal sealed class EngineWatch(string address, HttpClientOptions http, Signal changed, TimeProvider time)
{
    /// <summary>The engine replays past events for at most this long after a stream has opened.</summary>
    private static readonly TimeSpan ReplayWithin = TimeSpan.FromSeconds(5);

    private static readonly Dictionary<string, IReadOnlyList<string>> Unfiltered = [];

    private readonly Lock _gate = new();
    private readonly ContainerHistory _history = new();
    private readonly ContainerLives _lives = new();
    private readonly long _startedAt = time.GetTimestamp();
    private long _latest = UnixNanoseconds.Of(time.GetUtcNow() - HostCheckLimits.CrashWindow);
    private long? _connectedAt;
    private string? _error;
    private volatile bool _hasConnected;

    public HttpClientOptions Http => http;

    /// <summary>Whether the engine has answered since this watch began.</summary>
    public bool HasConnected => _hasConnected;

    /// <inheritdoc cref="ContainerHistory.KilledAt"/>
    public DateTimeOffset KilledAt
    {
        get
        {
            lock (_gate) return _history.KilledAt;
        }
    }

    public Task RunAsync(CancellationToken cancel) =>
        new EngineEventFeed(FollowAsync, NoteOutcome, time).RunAsync(cancel);

    public ContainerLife? FindLife(string id)
    {
        lock (_gate) return _lives.Find(id);
    }

    /// <inheritdoc cref="ContainerLives.FindNextChange"/>
    public DateTimeOffset? FindNextChange(DateTimeOffset after)
    {
        lock (_gate) return _lives.FindNextChange(after);
    }

    public HostReport Read()
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            var report = new HostReport { Readings = { _history.Read(now), _lives.Read(now) } };
            if (_connectedAt is null) report.Unsettled.Add([HostCheck.Health, HostCheck.Down]);
            // An engine keeps only its last 256 events, so crashes from before this watch may be unknown.
            var isNew = time.GetElapsedTime(_startedAt) < HostCheckLimits.CrashWindow;
            if (isNew || _connectedAt is null
                || time.GetElapsedTime(_connectedAt.Value) < HostCheckLimits.RestartDelayMax)
                report.Unsettled.Add(HostCheck.Crashes);
            if (_error is not null)
                report.Gaps.Add(new HostGap { Subject = new DisplayUrl(address).Bare, Reason = _error });
            return report;
        }
    }

    private async Task FollowAsync(Action opened, CancellationToken cancel)
    {
        using var engine = Connect();
        var containers = await engine.ListContainersAsync(all: true, Unfiltered, cancel);
        lock (_gate)
        {
            _history.TakeList(containers);
            _lives.TakeList(containers);
        }

        changed.Set();
        var resumed = _latest;
        var replay = new Deadline(time, TimeSpan.Zero);
        await new ClassifiedEvents(engine, TakeAsync, time).FollowAsync(resumed, NoteOpened, cancel);

        void NoteOpened()
        {
            replay = new Deadline(time, ReplayWithin);
            opened();
        }

        ValueTask TakeAsync(ClassifiedEvent one, CancellationToken _)
        {
            var now = time.GetUtcNow();
            var sentAt = one.Message.TimeNano is (long nanoseconds and > 0) ? nanoseconds : UnixNanoseconds.Of(now);
            var isReplayed = replay.Left > TimeSpan.Zero;
            if (isReplayed && sentAt <= resumed) return default;
            _latest = sentAt;
            // The clock of a remote engine can differ, so only a replay relies on it.
            var at = isReplayed && sentAt < UnixNanoseconds.Of(now) ? UnixNanoseconds.ToTime(sentAt) : now;
            lock (_gate)
            {
                if (_history.Take(one, at)) changed.Set();
                if (_lives.Take(one, at)) changed.Set();
            }

            return default;
        }
    }

    /// <exception cref="IOException">The address or a certificate is unusable.</exception>
    public DockerEngine Connect()
    {
        try
        {
            return DockerEngine.Connect(address, http, time);
        }
        catch (ComponentException unusable)
        {
            throw new IOException(unusable.Message, unusable);
        }
    }

    private void NoteOutcome(IOException? failure)
    {
        var error = failure is null ? null : $"cannot follow its containers: {failure.Message}";
        lock (_gate)
        {
            _connectedAt = failure is null ? _connectedAt ?? time.GetTimestamp() : null;
            if (failure is null) _hasConnected = true;
            if (error != _error) changed.Set();
            _error = error;
        }
    }
}
