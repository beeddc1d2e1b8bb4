using Weir.Routing.Foundation.Actors;

namespace Weir.Routing.RabbitMq;

/// <summary>The live nodes of version 0.1, which put their fragments into queues with other names. Any
/// thread.</summary>
internal sealed class FormerNodes
{
    private volatile IReadOnlyList<string> _ids = [];

    public bool AreThere => _ids.Count > 0;

    /// <summary>One has come or gone.</summary>
    public ChangeSignal Changed { get; } = new();

    public void Note(IReadOnlyList<string> ids)
    {
        if (ids.SequenceEqual(_ids)) return;
        _ids = ids;
        Changed.Set();
    }
}
