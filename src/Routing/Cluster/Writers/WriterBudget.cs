using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The memory budget for the offers in all slots of a writer. Offers are admitted in the order of their
/// requests, and a lane requests one at a time, which is fair among hosts.</summary>
/// <remarks>Half of the budget is divided among the endpoints, so a slow endpoint uses up only its own part. Offers
/// that make no progress move to the other half, which leaves that part to other tenants.</remarks>
internal sealed class WriterBudget(long bytes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Destination, string Endpoint), ByteGate> _flowing = [];
    private long _stalled;

    public long BytesHeld
    {
        get
        {
            lock (_gate) return _stalled + _flowing.Values.Sum(part => part.Bytes);
        }
    }

    /// <summary>Divides half of the budget equally among the given endpoints. The other half is for stalled
    /// offers.</summary>
    public void Divide(IReadOnlyCollection<(string Destination, string Endpoint)> endpoints)
    {
        lock (_gate)
        {
            foreach (var gone in _flowing.Keys.Except(endpoints).ToList()) _flowing.Remove(gone);
            foreach (var endpoint in endpoints) _flowing.TryAdd(endpoint, new ByteGate(0, int.MaxValue));
            foreach (var part in _flowing.Values) part.Resize(bytes / 2 / endpoints.Count);
        }
    }

    public ByteGate PartOf(string destination, string endpoint)
    {
        lock (_gate) return _flowing[(destination, endpoint)];
    }

    /// <summary>Reserves memory for a push that exceeds the batch size to catch up with old lines. The memory comes
    /// from the half of the budget that is for stalled offers, and the reservation fails if that half would be more
    /// than half full. <see cref="EndStall"/> releases it.</summary>
    public bool TryReserveCatchUp(int more) => TryAdd(more, bytes / 4);

    public bool TryStall(int more) => TryAdd(more, bytes / 2);

    private bool TryAdd(int more, long most)
    {
        lock (_gate)
        {
            if (_stalled + more > most) return false;
            _stalled += more;
            return true;
        }
    }

    public void EndStall(int fewer)
    {
        lock (_gate) _stalled -= fewer;
    }
}

/// <summary>The share of the budget that one offer holds. Not thread-safe.</summary>
/// <param name="bytes">The compressed size of the offer.</param>
/// <param name="flowing">The endpoint's part of the budget, which the offer has entered.</param>
internal sealed class Admission(WriterBudget budget, int bytes, ByteGate flowing) : IDisposable
{
    private ByteGate? _flowing = flowing;
    private bool _isStalled;

    /// <returns>False if the budget for stalled offers is full.</returns>
    public bool TryStall()
    {
        if (_flowing is null) return true;
        if (!budget.TryStall(bytes)) return false;
        _isStalled = true;
        _flowing.Exit(bytes);
        _flowing = null;
        return true;
    }

    public void Dispose()
    {
        _flowing?.Exit(bytes);
        if (_isStalled) budget.EndStall(bytes);
        (_flowing, _isStalled) = (null, false);
    }
}
