namespace Weir.Routing.Delivery.Lanes;

/// <summary>Holds the state that the lanes of one endpoint and tenant share, with one object of each type.
/// Thread-safe.</summary>
internal sealed class SharedState(Func<int> countWriters)
{
    private readonly Lock _gate = new();
    private readonly List<object> _states = [];

    /// <summary>Counts the nodes that push to the endpoint for this tenant now, including this one.</summary>
    public int CountWriters() => Math.Max(countWriters(), 1);

    public T GetOrAdd<T>(Func<T> create)
        where T : class
    {
        lock (_gate)
        {
            if (_states.Find(state => state is T) is T known) return known;
            var added = create();
            _states.Add(added);
            return added;
        }
    }
}
