using Weir.Routing.Foundation.Actors;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The bytes that a writer holds in all its slots. Offers are admitted in the order of their asking, and a
/// lane asks for one at a time: that is fair among hosts.</summary>
/// <remarks>An endpoint that is slow uses up only its own part. Offers whose endpoint takes nothing leave that part to
/// the endpoint's other tenants.</remarks>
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

    /// <summary>Shares the budget out anew.</summary>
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

    /// <summary>Reserves memory for the requests of a catch-up, which are composed in advance. It takes at most half of
    /// the part for stalled offers, and is given back by <see cref="EndStall"/>.</summary>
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

/// <summary>The room that one offer has. One caller at a time.</summary>
/// <param name="bytes">Compressed.</param>
/// <param name="flowing">The endpoint's part of the budget, which the offer has entered.</param>
internal sealed class Admission(WriterBudget budget, int bytes, ByteGate flowing) : IDisposable
{
    private ByteGate? _flowing = flowing;
    private bool _isStalled;

    /// <returns>False when too much is stalled already.</returns>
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
