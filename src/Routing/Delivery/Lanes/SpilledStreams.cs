using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Remembers which streams the fragments have that a lane will read back from the spool. Their writer would
/// decode them to learn it, which adds a quarter to the cost of a line. Not thread-safe.</summary>
internal sealed class SpilledStreams
{
    /// <summary>Hashes that it holds, 16 KiB. A run counts for 16 more. Further fragments are decoded.</summary>
    private const int HashesMax = 4096;

    private const int RunCost = 16;

    private readonly List<(long First, long Last, int[] Hashes)> _runs = []; // of fragments with the same streams
    private long _lastAdded;
    private int _held;

    public void Add(Fragment fragment)
    {
        var (before, id) = (_lastAdded, _lastAdded = fragment.Id);
        if (fragment.StreamHashes is not { } hashes) return;
        if (_runs is [.., var last] && last.Last == before && last.Hashes.AsSpan().SequenceEqual(hashes))
            _runs[^1] = last with { Last = id };
        else if (_held + RunCost + hashes.Length <= HashesMax)
        {
            _runs.Add((id, id, hashes));
            _held += RunCost + hashes.Length;
        }
    }

    /// <summary>Gives a fragment that was read back its streams, and forgets those before it.</summary>
    public void Recall(Fragment fragment)
    {
        while (_runs is [var (first, last, hashes), ..] && first <= fragment.Id)
        {
            if (last >= fragment.Id) fragment.StreamHashes = hashes;
            if (last > fragment.Id) return;
            _runs.RemoveAt(0);
            _held -= RunCost + hashes.Length;
        }
    }

    /// <summary>The next fragment stays in memory: a run must not reach over it.</summary>
    public void EndRun() => _lastAdded = 0;
}
