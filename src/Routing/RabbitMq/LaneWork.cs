using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.RabbitMq;

/// <summary>A lane of a shard with its writer, which can be stopped and started again.</summary>
internal sealed class LaneWork(
    ShardLane lane, EndpointSettings endpoint, ShardLaneGate gate, Supervisor supervisor, ShardContext context)
    : IAsyncDisposable
{
    private readonly Lock _starting = new();
    private LanePusher _writer = LanePusher.Create(lane, endpoint, context, gate, new Random(context.Random.Next()));
    private CancellationTokenSource? _stop;
    private Task _run = Task.CompletedTask;
    private bool _isEnded;
    private bool _isDisposed;

    public ShardLane Lane => lane;

    public ShardLaneGate Gate => gate;

    public EndpointSettings Endpoint => endpoint;

    public LaneStatus Status
    {
        get
        {
            var status = Volatile.Read(ref _writer).Status with { HoldsBack = lane.HoldsBack };
            return status.State is LaneState.Idle or LaneState.Sending && lane.Route != LaneRoute.Direct
                ? status with { State = LaneState.Draining } : status;
        }
    }

    /// <summary>Whether the writer has work and is making progress, so that a stop may wait for it.</summary>
    public bool IsFinishing => lane.IsBusy && Status.State is not (
        LaneState.Throttled or LaneState.Retrying or LaneState.Misconfigured or LaneState.Paused);

    /// <summary>The task that diverts the lane through separate broker queues (<see cref="LaneParking"/>). It is
    /// completed while the lane reads directly from the shard's queue.</summary>
    public Task Parking { get; set; } = Task.CompletedTask;

    /// <summary>Time since the lane last had work.</summary>
    public TimeSpan IdleFor => Parking.IsCompleted ? lane.IdleFor : TimeSpan.Zero;

    /// <summary>Starts the writer if it is stopped. Does nothing after disposal.</summary>
    public void Start()
    {
        lock (_starting)
        {
            if (_isEnded || _stop is { IsCancellationRequested: false }) return;
            _stop?.Dispose();
            _stop = new CancellationTokenSource();
            _run = RunAsync(_stop.Token);
        }
    }

    /// <summary>Stops the writer and waits for it. The fragments that the writer had taken return to the
    /// lane.</summary>
    public async ValueTask StopAsync()
    {
        Task run;
        lock (_starting)
        {
            // Use Cancel, because CancelAsync leaves the synchronization context that simulation tests need to order
            // all steps.
            if (!_isDisposed) _stop?.Cancel();
            run = _run;
        }

        await run.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Runs a new writer, after any delay that the endpoint asked the previous writer for.</summary>
    private async Task RunAsync(CancellationToken cancel)
    {
        await Task.Yield(); // continue asynchronously, because the caller holds a lock
        if (_writer.UntilNextAttempt is var wait && wait > TimeSpan.Zero)
            await Task.Delay(wait, context.Time, cancel);
        var writer = LanePusher.Create(lane, endpoint, context, gate, new Random(context.Random.Next()));
        Volatile.Write(ref _writer, writer);
        await writer.RunAsync(supervisor, cancel);
    }

    public async ValueTask DisposeAsync()
    {
        lock (_starting) _isEnded = true;
        await StopAsync();
        lock (_starting) _isDisposed = true;
        _stop?.Dispose();
    }
}
