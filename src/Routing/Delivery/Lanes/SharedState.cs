namespace Weir.Routing.Delivery.Lanes;

/// <summary>What the lanes of one endpoint and tenant learn together, with one object of each type. Thread-safe.
/// </summary>
internal sealed class SharedState
{
    private readonly Lock _gate = new();
    private readonly List<object> _states = [];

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
