using System.Net;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>The state and services that all pod tails of one component share.</summary>
/// <param name="FromEnd">Whether containers without a position are read from the current time instead of from the
/// start.</param>
internal sealed record PodContext(
    IComponentHost Host, ISourcePositions Positions, KubernetesApi Api, PodMetrics Metrics,
    Func<IReadOnlyList<ILogsReceiver>> Receivers, bool FromEnd) : LogContext(Host, Positions, Receivers)
{
    /// <summary>Returns the current target with this key, or null if there is none.</summary>
    public required Func<string, PodTarget?> Find { get; init; }

    /// <summary>The idle timer of one container. Each tail uses a copy of this context with its own timer.</summary>
    public LogSilence Silence { get; init; } = Api.CreateLogSilence();

    /// <summary>Whether the nodes of a cluster divide the containers among them.</summary>
    public Func<bool> IsClustered { get; init; } = () => false;

    /// <summary>When the component first ran.</summary>
    public DateTimeOffset WatchedSince { get; init; }

    /// <summary>Whether requests are for the log of the container's previous run.</summary>
    public bool IsPrevious { get; init; }

    internal override OpenLogs Logs { get; } = new(Host, Positions, Losses.PodLogRemoved);

    /// <inheritdoc/>
    internal override async Task<HttpResponseMessage?> OpenLogAsync(
        string id, LogTraits traits, LogRequest request, CancellationToken cancel)
    {
        if (Find(id) is not { } target) return null;
        try
        {
            var since = request.Tail > 0 ? -1 : request.Since;
            var silence = request.Follow && !IsPrevious ? Silence : null;
            return await Api.OpenLogAsync(PathOf(target), target.Container, since, silence, IsPrevious, cancel);
        }
        catch (KubernetesException early) when (early.Status == HttpStatusCode.BadRequest)
        {
            return null; // the container has not started, or has no previous run
        }
    }

    /// <summary>Checks whether the container's pod was deleted. If <paramref name="name"/> is not of the form
    /// <c>NAMESPACE/POD:CONTAINER</c>, the pod cannot be looked up, and counts as deleted if the container is not a
    /// target.</summary>
    internal override async Task<bool> IsGoneAsync(string id, string name, CancellationToken cancel)
    {
        if (name.Split('/', ':') is not [var space, var podName, _]) return Find(id) is null;
        var pod = await Api.FindAsync<Pod>($"api/v1/namespaces/{space}/pods/{podName}", cancel);
        return pod is null || !id.StartsWith(pod.Metadata.Uid + "/", StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    internal override void Count(in LineOutcomes counts)
    {
        Metrics.Add(counts);
        if (counts.Entries + counts.Empty > 0) Silence.NoteLines();
    }

    /// <inheritdoc/>
    internal override void NoteSending(bool isSending) => Silence.NoteSending(isSending);

    public static string PathOf(PodTarget target) => $"api/v1/namespaces/{target.Namespace}/pods/{target.Pod}";
}

/// <summary>Reads the log of one container of a pod, starting at its last committed position.</summary>
/// <param name="changed">Called when <see cref="ContainerProgress.Problem"/> has changed.</param>
internal sealed class PodTail(PodContext context, PodTarget target, Action changed)
{
    /// <summary>The connection is reopened after this time, because a server may stop sending without closing
    /// it.</summary>
    private static readonly TimeSpan ConnectionMax = TimeSpan.FromHours(1);

    /// <summary>How long a container's log is still read after it has stopped being a target.</summary>
    private static readonly TimeSpan LeaveTime = TimeSpan.FromSeconds(10);

    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(30));

    private readonly LogSilence _silence = context.Api.CreateLogSilence();
    private readonly SourceKey _source = new(context.Host.Id, target.Key);
    private readonly ContainerProgress _progress =
        new(target.Key, target.Name, new TailLabels(target.Labels, null), context.Host.Time, changed);

    private readonly Signal _restarted = new();
    private volatile string _containerId = target.ContainerId;
    private volatile bool _hasUnreadRun;
    private volatile string? _readId; // the container id in the status before the last read
    private bool _isRunning; // whether the container was running at the last FindFateAsync
    private bool _isReplaced; // another pod has taken the name, and its log is not this container's
    private long? _handedOverAt;
    private ContainerPlace? _start;

    private enum Fate : byte
    {
        /// <summary>The container is running, or may run again.</summary>
        Open,

        /// <summary>The container will not be restarted, but its log still exists.</summary>
        Over,

        /// <summary>The pod was deleted, or replaced by another pod with the same name.</summary>
        Gone,
    }

    /// <summary>The container will not be restarted, and its log was read to the end.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether discovery has shown a run that began after the last read. The kubelet repeats even finished
    /// init containers when it recreates the pod's sandbox, as after a reboot.</summary>
    public bool HasUnreadRun => _hasUnreadRun;

    public TailStatus Status => _progress.Status;

    public ContainerProgress Progress => _progress;

    /// <summary>Applies a changed target. Lines that are read from now on get the new labels. If the container has
    /// restarted, the tail is woken at once, because the kubelet keeps the logs of only the last two runs.</summary>
    public void Update(PodTarget latest)
    {
        _progress.Labels = new TailLabels(latest.Labels, null);
        if (latest.ContainerId == _containerId) return;
        if (_containerId.Length > 0 && latest.ContainerId.Length > 0 && latest.ContainerId != _readId)
            _progress.Runs.NoteStarted(UnixNanoseconds.Of(context.Host.Time.GetUtcNow()));
        if (latest.ContainerId.Length > 0 && latest.ContainerId != _readId) _hasUnreadRun = true;
        _containerId = latest.ContainerId;
        _restarted.Set();
    }

    /// <summary>Runs until the container has ended, or until it is cancelled. It is called again for a later
    /// run.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        HasEnded = false;
        await context.Host.Supervisor.CreateChild(target.Name, "container", $"{_source.Component}/{target.Key}")
            .RunAsync(RunOnceAsync, RestartPolicy.Forever, cancel);
        _progress.State = "ended";
    }

    /// <summary>Waits until the tail of a container that is no longer a target may be cancelled. The connection to a
    /// deleted pod is kept while it delivers lines, because it cannot be reopened.</summary>
    /// <returns>Whether the pod is gone; null if that is unknown.</returns>
    public async Task<bool?> WaitToLeaveAsync(CancellationToken cancel)
    {
        var isGone = false;
        while (true)
        {
            var position = Status.Position;
            await Task.Delay(LeaveTime, context.Host.Time, cancel);
            try
            {
                isGone = isGone || await context.IsGoneAsync(target.Key, target.Name, cancel);
            }
            catch (IOException)
            {
                return null;
            }

            if (!isGone || (!_progress.IsBusy && Status.Position == position)) return isGone;
        }
    }

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        while (!HasEnded)
        {
            using var timer = new CancellationTokenSource(ConnectionMax, context.Host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
            try
            {
                await FollowAsync(either.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // The connection has reached its maximum age. Resume from the durable position.
            }
        }
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        var position = await context.Positions.ResumeAsync(_source, cancel);
        _start ??= StartOf();
        var place = position is null ? _start : ContainerPlace.Of(position);
        var own = context with { Silence = _silence };
        await using var output = new LogOutput(own, _progress, place);
        _handedOverAt ??= context.IsClustered() || !context.Logs.Contains(target.Key) ? place.Latest : 0;
        var runs = new PodRuns(own, _progress, output) { HandedOverAt = _handedOverAt.Value };
        var fate = await TailAsync(output, runs, cancel);
        await output.EndAsync(fate == Fate.Gone ? LogEnd.Gone : LogEnd.Complete, cancel);
        HasEnded = true;
    }

    private ContainerPlace StartOf() => !context.FromEnd ? ContainerPlace.Start
        : ContainerPlace.OfSeconds($"{context.Host.Time.GetUtcNow().ToUnixTimeSeconds()}") ?? ContainerPlace.Start;

    private async Task<Fate> TailAsync(LogOutput output, PodRuns runs, CancellationToken cancel)
    {
        var fate = Fate.Open;
        for (var failures = 0; ;)
        {
            try
            {
                var ending = await ReadAsync(output, runs, cancel);
                if (ending == LogReadOutcome.More) failures = 0;
                if (_silence.TakeEnd()) continue;
                if (ending != LogReadOutcome.More)
                {
                    if (fate == Fate.Open && (fate = await FindFateAsync(cancel)) == Fate.Over)
                        continue; // read once more, in case the container wrote a last line
                    if (fate != Fate.Open) break;
                }

                if (ending == LogReadOutcome.Gone) NoteNoLog();
                if (ending == LogReadOutcome.Failed) await NoteErrorAsync(runs.Error, cancel);
                else _progress.State = "waiting";
            }
            catch (IOException fault)
            {
                _progress.Runs.NoteUnread();
                Complain(fault);
            }

            await _restarted.WaitAsync(Retries.Delay(++failures), context.Host.Time, cancel);
        }

        _progress.ClearProblem();
        return fate;
    }

    private async Task<LogReadOutcome> ReadAsync(LogOutput output, PodRuns runs, CancellationToken cancel)
    {
        try
        {
            _progress.State = "following";
            var probe = new LogProbe(context, target.Key, PodRuns.Traits);
            var isFlushed = await output.TryFlushAsync(probe, IsStoppedAsync, cancel);
            _hasUnreadRun = false;
            var status = await FindStatusAsync(cancel);
            // The pod counts as replaced only if its UID matched earlier, because a hand-written target may have a
            // wrong UID.
            if (_isReplaced && runs.HasSeenPod) return LogReadOutcome.Gone;
            _readId = status?.ContainerId;
            var ending = await runs.ReadAsync(_isReplaced ? null : status, cancel);
            return isFlushed ? LogReadOutcome.More : ending;
        }
        catch (IOException fault)
        {
            var isDenied = fault is KubernetesException { Status: HttpStatusCode.Forbidden };
            _progress.NoteFailure(Classify(fault), isDenied || fault.InnerException is TimeoutException);
            throw;
        }
    }

    /// <summary>Handles an error that the server sent in the response to a log request. The error is not a problem
    /// while the container is stopped, because the runtime may have removed the stopped container with its
    /// log.</summary>
    private async Task NoteErrorAsync(string error, CancellationToken cancel)
    {
        var failure = new IOException(error);
        if (await IsStoppedAsync(cancel)) _progress.ClearProblem();
        else _progress.NoteFailure(Classify(failure), isPermanent: false);
        Complain(failure);
    }

    /// <summary>Handles a missing log, which is a failure only if the container is running.</summary>
    private void NoteNoLog()
    {
        if (_isRunning) _progress.NoteFailure(Classify(new IOException("the server has no log for it")), false);
        else _progress.ClearProblem();
    }

    private Fault Classify(IOException failure) => failure switch
    {
        KubernetesException { Status: 0 or HttpStatusCode.Unauthorized } api => api.ToFault(context.Api.Host),
        KubernetesException { Status: HttpStatusCode.Forbidden } =>
            KubernetesFaults.LogForbidden.Create(target.Name).With("error", failure.Message),
        _ => KubernetesFaults.LogUnreadable.Create(target.Name).With("error", failure.Message)
            .With("namespace", target.Namespace).With("pod", target.Pod).With("container", target.Container),
    };

    /// <summary>Whether the container's last run has ended, as in a crash loop.</summary>
    private async Task<bool> IsStoppedAsync(CancellationToken cancel) =>
        (await FindStatusAsync(cancel))?.State is { Terminated: not null } or { Waiting: not null };

    private async Task<ContainerStatus?> FindStatusAsync(CancellationToken cancel)
    {
        try
        {
            var pod = await context.Api.FindAsync<Pod>(PodContext.PathOf(target), cancel);
            _isReplaced = pod is not null && pod.Metadata.Uid != target.Uid;
            return (pod?.Status?.ContainerStatuses ?? []).Concat(pod?.Status?.InitContainerStatuses ?? [])
                .FirstOrDefault(one => one.Name == target.Container);
        }
        catch (KubernetesException)
        {
            return null; // continue without a status, because the log may still be readable
        }
    }

    private async Task<Fate> FindFateAsync(CancellationToken cancel)
    {
        var pod = await context.Api.FindAsync<Pod>(PodContext.PathOf(target), cancel);
        if (pod is null || pod.Metadata.Uid != target.Uid) return Fate.Gone;
        _isRunning = (pod.Status?.ContainerStatuses ?? []).Any(one =>
            one.Name == target.Container && one.State is { Terminated: null, Waiting: null });
        return pod.Status?.Phase is "Succeeded" or "Failed" || HasEndedForGood(pod) ? Fate.Over : Fate.Open;
    }

    private bool HasEndedForGood(Pod pod)
    {
        var init = pod.Spec?.InitContainers?.FirstOrDefault(one => one.Name == target.Container);
        var container = init ?? pod.Spec?.Containers?.FirstOrDefault(one => one.Name == target.Container);
        var states = init is not null ? pod.Status?.InitContainerStatuses : pod.Status?.ContainerStatuses;
        var end = states?.FirstOrDefault(one => one.Name == target.Container)?.State?.Terminated;
        if (end is null || container is { RestartPolicy: "Always" } or { RestartPolicyRules.Count: > 0 }) return false;
        // Without a container id in the target, only polling shows that an init container runs again.
        if (init is not null && _containerId.Length == 0) return false;
        var restarts = container?.RestartPolicy ?? pod.Spec?.RestartPolicy ?? "Always";
        return restarts == "Never" || (end.ExitCode == 0 && (init is not null || restarts == "OnFailure"));
    }

    private void Complain(IOException fault)
    {
        context.Metrics.Reconnections.Increment();
        if (_progress.LastError != fault.Message)
        {
            context.Host.Events.Log.Write(LogSeverity.Info, _source.Component,
                "cannot read container logs; retrying", new("container", target.Name),
                new("error", fault.Message));
        }

        (_progress.State, _progress.LastError) = ("reconnecting", fault.Message);
    }
}
