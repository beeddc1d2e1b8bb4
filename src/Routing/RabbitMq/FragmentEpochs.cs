namespace Weir.Routing.RabbitMq;

/// <summary>One start of the node.</summary>
/// <param name="FirstId">The lowest id of the fragments that are sealed after this start.</param>
/// <param name="Epoch">A random number, never 0.</param>
public readonly record struct FragmentEpoch(long FirstId, long Epoch);

/// <summary>Finds the start of the node at which a fragment was sealed. Epoch and id together are unique, even when a
/// spool was copied and both copies are used.</summary>
/// <param name="starts">The node's starts, oldest first.</param>
public sealed class FragmentEpochs(IReadOnlyList<FragmentEpoch> starts)
{
    /// <returns>0 when the start is not known.</returns>
    public long Of(long fragmentId)
    {
        for (var i = starts.Count - 1; i >= 0; i--)
            if (starts[i].FirstId <= fragmentId) return starts[i].Epoch;
        return 0;
    }
}
