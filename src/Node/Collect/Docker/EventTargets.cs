using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Docker;

/// <summary>Remembers the labels of the containers whose events are collected. They are stored as positions and outlive
/// their targets, because discovery may drop a container before its exit is read. Thread-safe.</summary>
internal sealed class EventTargets
{
    private const string Prefix = ContainerEvents.Key + "/";

    /// <summary>How long a container is remembered after it was last a target.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    private readonly Dictionary<string, (LabelSet Labels, long SeenAt)> _known = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly Signal _changed = new();
    private readonly TailContext _context;

    public EventTargets(TailContext context)
    {
        _context = context;
        foreach (var (source, _, text) in context.Positions.List(context.Host.Id))
        {
            List<Label> labels = [];
            if (source.Key.StartsWith(Prefix, StringComparison.Ordinal)
                && LabelText.TryParse(Encoding.UTF8.GetBytes(text), labels, out _))
                _known[source.Key[Prefix.Length..]] = (context.Host.Labels.Of([.. labels]), Time.GetTimestamp());
        }
    }

    private TimeProvider Time => _context.Host.Time;

    /// <summary>Records the labels of the current targets, and forgets the containers that have not been a target for
    /// <see cref="KeptFor"/>.</summary>
    /// <param name="mayExpire">Whether containers may be forgotten. Pass false while there may be unprocessed events,
    /// which still need the labels.</param>
    public void Update(IEnumerable<TailTarget> targets, bool mayExpire)
    {
        lock (_gate)
        {
            foreach (var target in targets) Set(target.Id, target.EventLabels);
            foreach (var (id, known) in _known)
                if (mayExpire && Time.GetElapsedTime(known.SeenAt) > KeptFor) Set(id, null);
        }

        _changed.Set();
    }

    /// <param name="labels">Null forgets the container.</param>
    public void Set(string id, LabelSet? labels)
    {
        lock (_gate)
        {
            var before = Find(id);
            if (labels is null) _known.Remove(id);
            else _known[id] = (labels, Time.GetTimestamp());
            if (Equals(before, labels)) return;
            var source = new SourceKey(_context.Host.Id, Prefix + id);
            if (labels is null) _context.Positions.Forget(source);
            else _context.Positions.Begin(new SourcePosition(source, 0, labels.ToString())).Release();
        }
    }

    /// <returns>Null if the container has not become a target by the deadline.</returns>
    public async ValueTask<LabelSet?> FindAsync(string id, Deadline deadline, CancellationToken cancel)
    {
        while (Find(id) is null && deadline.Left is { Ticks: > 0 } left) await _changed.WaitAsync(left, Time, cancel);
        return Find(id);
    }

    private LabelSet? Find(string id)
    {
        lock (_gate) return _known.GetValueOrDefault(id).Labels;
    }
}
