using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Stage;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>Asynchronous steps that start only while downstream has demand. Akka's <c>SelectAsync</c> fills its buffer
/// without demand, and limits it by count rather than by bytes.</summary>
internal static class OnDemand
{
    /// <summary>Runs one step at a time.</summary>
    public static Source<TOut, NotUsed> SelectOnDemand<TIn, TOut>(
        this Source<TIn, NotUsed> source, Func<TIn, Task<TOut>> step)
        where TIn : class
        where TOut : class =>
        source.SelectOnDemand<TIn, TOut>(step!, _ => 1, costMax: 1, slowAfter: Timeout.InfiniteTimeSpan);

    /// <summary>Runs steps concurrently, and emits their results as they complete. Null results are skipped.</summary>
    /// <param name="costMax">No new step starts while the total cost of the running steps is at least this
    /// high.</param>
    /// <param name="slowAfter">A step that takes longer no longer counts towards the total cost, so that it does not
    /// block other steps.</param>
    public static Source<TOut, NotUsed> SelectOnDemand<TIn, TOut>(
        this Source<TIn, NotUsed> source, Func<TIn, Task<TOut?>> step, Func<TIn, int> costOf, long costMax,
        TimeSpan slowAfter)
        where TIn : class
        where TOut : class =>
        source.Via(new Stage<TIn, TOut>(new(step, costOf, costMax, slowAfter)));

    private sealed record Steps<TIn, TOut>(
        Func<TIn, Task<TOut?>> Start, Func<TIn, int> CostOf, long CostMax, TimeSpan SlowAfter)
        where TOut : class;

    private sealed class Stage<TIn, TOut>(Steps<TIn, TOut> steps) : GraphStage<FlowShape<TIn, TOut>>
        where TOut : class
    {
        public override FlowShape<TIn, TOut> Shape { get; } =
            new(new Inlet<TIn>("OnDemand.in"), new Outlet<TOut>("OnDemand.out"));

        protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) =>
            new Logic<TIn, TOut>(Shape, steps);
    }

    private sealed class Logic<TIn, TOut> : InAndOutGraphStageLogic
        where TOut : class
    {
        private readonly FlowShape<TIn, TOut> _shape;
        private readonly Steps<TIn, TOut> _steps;
        private readonly Action<Action> _runInStage;
        private readonly Queue<TOut> _results = new(); // from steps that were running when the demand ended
        private long _cost;
        private int _running;

        public Logic(FlowShape<TIn, TOut> shape, Steps<TIn, TOut> steps)
            : base(shape)
        {
            (_shape, _steps) = (shape, steps);
            _runInStage = GetAsyncCallback<Action>(action => action());
            SetHandler(shape.Inlet, this);
            SetHandler(shape.Outlet, this);
        }

        private bool MayStart => IsAvailable(_shape.Outlet) && _cost < _steps.CostMax;

        public override void OnPush() => Advance();

        public override void OnPull() => Advance();

        public override void OnUpstreamFinish() => Advance();

        /// <summary>Emits a result, and starts or pulls the next element if possible. An element that arrives after the
        /// demand has ended stays in the inlet.</summary>
        private void Advance()
        {
            if (IsAvailable(_shape.Outlet) && _results.TryDequeue(out var result)) Push(_shape.Outlet, result);
            if (IsAvailable(_shape.Inlet))
            {
                if (MayStart) Start(Grab(_shape.Inlet));
            }
            else if (IsClosed(_shape.Inlet))
            {
                if (_running == 0 && _results.Count == 0) CompleteStage();
            }
            else if (MayStart && !HasBeenPulled(_shape.Inlet)) Pull(_shape.Inlet);
        }

        private void Start(TIn element)
        {
            var (cost, step) = (_steps.CostOf(element), _steps.Start(element));
            (_cost, _running) = (_cost + cost, _running + 1);
            if (step.IsCompleted)
            {
                Finish(step, cost);
                return;
            }

            _ = WatchAsync(step, cost);
            Advance();
        }

        private async Task WatchAsync(Task<TOut?> step, int cost)
        {
            await ((Task)step).WaitAsync(_steps.SlowAfter).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isSlow = !step.IsCompleted;
            if (isSlow) _runInStage(() => Release(cost));
            await ((Task)step).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _runInStage(() => Finish(step, isSlow ? 0 : cost));
        }

        private void Finish(Task<TOut?> step, int cost)
        {
            if (!step.IsCompletedSuccessfully)
            {
                FailStage(step.Exception?.InnerException ?? new TaskCanceledException(step));
                return;
            }

            _running--;
            if (step.Result is { } result) _results.Enqueue(result);
            Release(cost);
        }

        private void Release(int cost)
        {
            _cost -= cost;
            Advance();
        }
    }
}
