using Weir.Routing.Foundation.Actors;

namespace Weir.Routing.RabbitMq;

/// <summary>The live nodes that run Weir 0.1, which put their fragments into queues with other names.
/// Thread-safe.</summary>
internal sealed class FormerNodes
{
    private volatile IReadOnlyList<string> _ids = [];

    public bool AreThere => _ids.Count > 0;

    /// <summary>Set when such a node joins or leaves.</summary>
    public ChangeSignal Changed { get; } = new();

    public void Note(IReadOnlyList<string> ids)
    {
        if (ids.SequenceEqual(_ids)) return;
        _ids = ids;
        Changed.Set();
    }
}
