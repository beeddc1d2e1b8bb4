using System.Globalization;
using System.Net;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Events;

/// <summary>Reads the events of a namespace, or of the whole cluster, from the last committed one on.</summary>
/// <param name="name">The namespace, or "" for all namespaces.</param>
/// <param name="options">Returns the component's current options.</param>
/// <param name="isOurs">Returns whether these events are assigned to this Weir node.</param>
/// <param name="readBefore">Returns the time up to which a previous collector has read events, in Unix
/// nanoseconds.</param>
/// <param name="report">Called when <see cref="Problem"/> may have changed.</param>
internal sealed class EventWatch(
    IComponentHost host, ISourcePositions positions, KubernetesApi api, string name, Func<EventSourceOptions> options,
    Func<bool> isOurs, Func<long> readBefore, Action report)
{
    private const int BatchEvents = 500;

    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(30));

    // A watch lasts a random time between this and twice this, so that clients do not all reconnect at once.
    private static readonly TimeSpan WatchMin = TimeSpan.FromMinutes(5);

    /// <summary>How often to check which Weir node should read these events, because nodes may join and
    /// leave.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    /// <summary>How often stages are asked to release the held lines that have timed out.</summary>
    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    private readonly string _path = name.Length == 0 ? "api/v1/events" : $"api/v1/namespaces/{name}/events";
    private readonly SourceKey _source = new(host.Id, name.Length == 0 ? "events" : $"events/{name}");
    private long _version, _latest;
    private bool _isListed;

    /// <summary>Why events cannot be read, or null if there is no problem.</summary>
    public Fault? Problem { get; private set; }

    public TimestampBacklog Backlog { get; } = new(host.Time);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            if (isOurs()) await ReadAsync(cancel);
            else await Task.Delay(LookInterval, host.Time, cancel);
        }
    }

    private async Task ReadAsync(CancellationToken cancel)
    {
        var position = await positions.ResumeAsync(_source, cancel);
        (_version, _isListed) = (position?.Offset ?? 0, position is not null);
        using var inlet = new FanOut(() => options().ForwardTo) { Source = host };
        try
        {
            for (var failures = 0; isOurs();)
            {
                failures = await TryFollowAsync(inlet, cancel) ? 0 : failures + 1;
                // Avoids a busy loop if the server ends every watch immediately.
                await Task.Delay(Retries.Delay(failures + 1, Random.Shared), host.Time, cancel);
            }

            await inlet.EndAsync(host.Time);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await inlet.EndAsync(host.Time);
            throw;
        }
    }

    /// <returns>False if a request was rejected or failed.</returns>
    private async Task<bool> TryFollowAsync(FanOut inlet, CancellationToken cancel)
    {
        try
        {
            if (!_isListed) await ListAsync(inlet, cancel);
            await FollowAsync(inlet, cancel);
            return true;
        }
        catch (KubernetesException fault)
        {
            // 410 and 504 are routine: the resource version has expired, or a server restored from a backup has not
            // reached it yet.
            var isUsual = _isListed && fault.Status is HttpStatusCode.Gone or HttpStatusCode.GatewayTimeout;
            if (!isUsual) Say(fault.ToFault(api.Host));
            if (fault.NeedsList) _isListed = false;
            return false;
        }
    }

    private async Task ListAsync(FanOut inlet, CancellationToken cancel)
    {
        var events = new List<ClusterEvent>();
        var before = _version == 0 ? readBefore() : 0;
        // Without any position, a pod that has lost its storage cannot tell which events its predecessor has sent.
        var isInDoubt = _version == 0 && before == 0;
        var version = ClusterEvent.VersionOf(
            await api.ListAsync<ClusterEvent>(_path, "", events.Add, KubernetesApi.PageObjects, cancel));
        if (version < _version)
        {
            host.Events.Log.Write(LogSeverity.Warn, host.Id,
                "the cluster's resource version was reset, for example by a restore: rereading all events",
                new LogField("events", events.Count));
            _version = 0;
        }

        var unread = events.Where(one => one.Version > _version && one.Time > before).OrderBy(one => one.Version);
        foreach (var some in unread.Chunk(BatchEvents)) await SendAsync(some, isInDoubt, inlet, cancel);
        (_version, _isListed) = (version, true);
        Say(null);
    }

    private async Task FollowAsync(FanOut inlet, CancellationToken cancel)
    {
        var longest = options().IsClustered ? LookInterval : WatchMin * (1 + Random.Shared.NextDouble());
        var version = _version.ToString(CultureInfo.InvariantCulture);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await using var changes = api
            .WatchAsync<ClusterEvent>(_path, "", version, longest, () => Say(null), ending.Token)
            .GetAsyncEnumerator(CancellationToken.None);
        var next = Task.FromResult(true);
        try
        {
            while (true)
            {
                next = changes.MoveNextAsync().AsTask();
                while (inlet.HoldsLines && !next.IsCompleted)
                {
                    await Task.WhenAny(next, Task.Delay(ReleaseInterval, host.Time, cancel));
                    await inlet.ReleaseAsync(ending: false, cancel);
                }

                if (!await next) return;
                var change = changes.Current;
                if (change.Kind == ChangeKind.Present)
                    await SendAsync([change.Object], isInDoubt: false, inlet, cancel);
                _version = ClusterEvent.VersionOf(change.Version);
            }
        }
        finally
        {
            // An enumerator cannot be disposed while MoveNextAsync is pending.
            await ending.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async ValueTask SendAsync(ClusterEvent[] events, bool isInDoubt, FanOut inlet, CancellationToken cancel)
    {
        LogBatch? batch = new(entries: events.Length);
        try
        {
            var current = options();
            foreach (var one in events)
            {
                // As in Alloy, skip events without an object.
                if (string.IsNullOrEmpty(one.InvolvedObject?.Name)) continue;
                var labels = host.Labels.Of(
                [
                    new Label("namespace", one.InvolvedObject.Namespace ?? ""), new Label("job", current.JobName),
                    new Label("instance", host.Id),
                ]);
                batch.Add(one.Time, labels, one.ToLine(current.Format), resume: one.Version - 1);
            }

            batch.Checkpoint = positions.Begin(new SourcePosition(_source, events[^1].Version, ""));
            batch.Checkpoint.IsInDoubt = isInDoubt;
            // Event times are not in order, so give the backlog the latest time seen so far instead of this event's
            // time.
            Backlog.NoteSending(_latest = Math.Max(_latest, events[0].Time));
            var filled = batch;
            batch = null;
            await inlet.SendAsync(filled, cancel);
        }
        finally
        {
            batch?.Dispose();
            Backlog.NoteWaiting();
        }
    }

    private void Say(Fault? problem)
    {
        if (problem is null) Backlog.NoteContact();
        Problem = problem;
        report();
    }
}
