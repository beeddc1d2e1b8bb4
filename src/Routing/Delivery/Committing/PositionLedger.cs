using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Committing;

/// <summary>The positions of all sources: the durable ones, and the checkpoints that are not
/// durable yet, in order.</summary>
/// <param name="ready">Called from any thread when a position may be ready to commit.</param>
internal sealed class PositionLedger(IReadOnlyList<SourcePosition> durable, Action ready) : ICheckpointLedger
{
    private const int CapacityKept = 4096;

    private readonly Lock _gate = new();
    private readonly Dictionary<SourceKey, SourceProgress> _progress =
        durable.ToDictionary(position => position.Source, position => new SourceProgress { Durable = position });

    private readonly HashSet<SourceProgress> _changed = [];
    private readonly List<Checkpoint> _noted = [];
    private long _sequence;

    /// <summary>Called from any thread when a complete checkpoint stores or erases lines that a stage holds, such as an
    /// unfinished multiline entry. The sender of these lines may be waiting for the commit, and no fragment will
    /// trigger it.</summary>
    public Action? Awaited { get; init; }

    /// <exception cref="PositionLostException">Earlier lines of the source were abandoned.</exception>
    public Checkpoint Begin(SourcePosition position)
    {
        lock (_gate)
        {
            var progress = ProgressOf(position.Source);
            if (progress.IsLost) throw new PositionLostException(position.Source);
            var checkpoint = new Checkpoint(position, ++_sequence, this);
            progress.Outstanding.Enqueue(checkpoint);
            return checkpoint;
        }
    }

    public void Complete(Checkpoint checkpoint)
    {
        lock (_gate)
        {
            if (checkpoint.Notes.Count > 0) _noted.Add(checkpoint);
            // Ignore the checkpoint if its source has been forgotten meanwhile.
            if (!_progress.TryGetValue(checkpoint.Source, out var progress)) return;
            _changed.Add(progress);
        }

        if (checkpoint.ChangesHeld) Awaited?.Invoke();
        ready();
    }

    public void Abandon(Checkpoint checkpoint)
    {
        lock (_gate)
        {
            if (_progress.TryGetValue(checkpoint.Source, out var progress)) progress.IsLost = true;
        }
    }

    /// <summary>Moves checkpoints into <paramref name="ready"/> when they and all earlier ones of their source are
    /// complete. Those of one source stay in order.</summary>
    /// <param name="noted">Gets all complete checkpoints that have notes for the ledger.</param>
    public void TakeReady(List<Checkpoint> ready, List<Checkpoint> noted)
    {
        lock (_gate)
        {
            noted.AddRange(_noted);
            _noted.Clear();
            foreach (var progress in _changed)
            {
                while (progress.Outstanding.TryPeek(out var first) && first.IsComplete)
                {
                    ready.Add(first);
                    progress.IsCommitting = true;
                    progress.Outstanding.Dequeue();
                }
            }

            _changed.Clear();
        }
    }

    /// <summary>Returns the highest sequence up to which all checkpoints of a source would be complete if some
    /// references to them were released. <paramref name="held"/> has the number of these references for each
    /// checkpoint.</summary>
    public long CompleteUpTo(SourceKey source, Dictionary<Checkpoint, int> held)
    {
        lock (_gate)
        {
            // If lines were abandoned, the source reads everything after them again, so there is nothing to wait for.
            if (!_progress.TryGetValue(source, out var progress) || progress.IsLost) return long.MaxValue;
            foreach (var checkpoint in progress.Outstanding)
                if (checkpoint.Holders > held.GetValueOrDefault(checkpoint)) return checkpoint.Sequence - 1;
            return long.MaxValue;
        }
    }

    /// <param name="left">Checkpoints that were taken and are not durable yet.</param>
    public void Committed(IEnumerable<SourcePosition> positions, IEnumerable<Checkpoint> left)
    {
        lock (_gate)
        {
            foreach (var position in positions)
            {
                if (!_progress.TryGetValue(position.Source, out var progress)) continue;
                progress.Durable = position;
                progress.IsCommitting = false;
                progress.Committed?.Invoke();
            }

            foreach (var checkpoint in left)
                if (_progress.TryGetValue(checkpoint.Source, out var progress)) progress.IsCommitting = true;
        }
    }

    /// <summary>Whether the source has checkpoints that are neither durable nor forgotten.</summary>
    public bool HasOutstanding(SourceKey source)
    {
        lock (_gate)
        {
            return _progress.TryGetValue(source, out var progress)
                && (progress.Outstanding.Count > 0 || progress.IsCommitting);
        }
    }

    /// <summary>Starts a new run of a source. Incomplete checkpoints of earlier runs are forgotten.</summary>
    /// <returns>The durable position.</returns>
    public SourcePosition? Restart(SourceKey source)
    {
        lock (_gate)
        {
            if (!_progress.TryGetValue(source, out var progress)) return null;
            progress.Outstanding.Clear();
            progress.IsLost = false;
            return progress.Durable;
        }
    }

    public void Notify(SourceKey source, Action committed)
    {
        lock (_gate) ProgressOf(source).Committed = committed;
    }

    public void Forget(SourceKey source)
    {
        lock (_gate)
        {
            if (_progress.Remove(source, out var progress)) _changed.Remove(progress);
            // Shrink the dictionary, which never does so by itself, because very many sources may be forgotten.
            if (_progress.Capacity > CapacityKept && _progress.Count < _progress.Capacity / 4) _progress.TrimExcess();
        }
    }

    public SourcePosition? Find(SourceKey source)
    {
        lock (_gate) return _progress.GetValueOrDefault(source)?.Durable;
    }

    public IReadOnlyList<SourcePosition> List(string component)
    {
        lock (_gate)
        {
            return
            [
                .. from progress in _progress
                   where progress.Key.Component == component && progress.Value.Durable is not null
                   select progress.Value.Durable,
            ];
        }
    }

    public IReadOnlyList<string> ListComponents()
    {
        lock (_gate) return [.. _progress.Keys.Select(key => key.Component).Distinct()];
    }

    private SourceProgress ProgressOf(SourceKey source)
    {
        if (!_progress.TryGetValue(source, out var progress)) _progress[source] = progress = new SourceProgress();
        return progress;
    }

    private sealed class SourceProgress
    {
        /// <summary>Checkpoints that were not taken for a commit yet, oldest first.</summary>
        public Queue<Checkpoint> Outstanding { get; } = new();

        public SourcePosition? Durable { get; set; }

        /// <summary>Called when <see cref="Durable"/> has changed.</summary>
        public Action? Committed { get; set; }

        /// <summary>A position was taken for a commit that is not durable yet.</summary>
        public bool IsCommitting { get; set; }

        /// <summary>Whether lines were abandoned. The source must then resume before it creates another
        /// checkpoint.</summary>
        public bool IsLost { get; set; }
    }
}
