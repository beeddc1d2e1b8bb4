using Akka.Streams;
using Akka.Streams.Stage;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Groups offers into batches by size and time. The first offer after an idle period is emitted at once, and
/// so is a half-full batch. Other batches wait for the gap. Nothing is emitted without downstream demand.</summary>
/// <remarks>It stops pulling when it holds a full batch. Akka's <c>GroupedWeightedWithin</c> would delay the first
/// offer, and its timer would wake an idle writer.</remarks>
/// <param name="gap">The minimum time between a batch and a small batch that follows it.</param>
internal sealed class OfferBatches<T>(Func<T, int> bytesOf, int bytesMax, int countMax, TimeSpan gap)
    : GraphStage<FlowShape<T, List<T>>>
{
    public override FlowShape<T, List<T>> Shape { get; } =
        new(new Inlet<T>("OfferBatches.in"), new Outlet<List<T>>("OfferBatches.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) =>
        new Logic(Shape, bytesOf, bytesMax, countMax, gap);

    private sealed class Logic : TimerGraphStageLogic
    {
        private const string GapTimer = "gap";

        private readonly FlowShape<T, List<T>> _shape;
        private readonly Func<T, int> _bytesOf;
        private readonly (int Bytes, int Count, TimeSpan Gap) _limits;
        private readonly Queue<T> _waiting = new();
        private long _bytes;
        private bool _isInGap;

        public Logic(FlowShape<T, List<T>> shape, Func<T, int> bytesOf, int bytesMax, int countMax, TimeSpan gap)
            : base(shape)
        {
            (_shape, _bytesOf, _limits) = (shape, bytesOf, (bytesMax, countMax, gap));
            SetHandler(shape.Inlet, onPush: Take, onUpstreamFinish: PushIfDue);
            SetHandler(shape.Outlet, onPull: PushIfDue);
        }

        public override void PreStart() => Pull(_shape.Inlet);

        protected override void OnTimer(object timerKey)
        {
            _isInGap = false;
            PushIfDue();
        }

        private void Take()
        {
            var offer = Grab(_shape.Inlet);
            _waiting.Enqueue(offer);
            _bytes += _bytesOf(offer);
            PushIfDue();
        }

        private void PushIfDue()
        {
            var isEnding = IsClosed(_shape.Inlet);
            var isDue = !_isInGap || isEnding || _bytes >= _limits.Bytes / 2 || _waiting.Count >= _limits.Count;
            if (isDue && _waiting.Count > 0 && IsAvailable(_shape.Outlet))
            {
                Push(_shape.Outlet, TakeBatch());
                _isInGap = true;
                ScheduleOnce(GapTimer, _limits.Gap);
            }

            if (isEnding && _waiting.Count == 0) CompleteStage();
            var isFull = _bytes >= _limits.Bytes || _waiting.Count >= _limits.Count;
            if (!isEnding && !isFull && !HasBeenPulled(_shape.Inlet)) Pull(_shape.Inlet);
        }

        private List<T> TakeBatch()
        {
            var (batch, bytes) = (new List<T>(), 0L);
            while (batch.Count < _limits.Count && _waiting.TryPeek(out var next)
                && (batch.Count == 0 || bytes + _bytesOf(next) <= _limits.Bytes))
            {
                batch.Add(_waiting.Dequeue());
                bytes += _bytesOf(next);
            }

            _bytes -= bytes;
            return batch;
        }
    }
}
