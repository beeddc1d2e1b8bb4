using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.LogQl.Hints;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Caches the group keys that one counter's pipeline has recently produced, so that further lines of a group
/// allocate nothing. For one thread at a time.</summary>
internal sealed class RecentGroups(CounterSpec spec)
{
    // These limits keep the cache at about 256 KiB, even for a counter with many long groups.
    private const int GroupsMax = 256, IdentityLengthMax = 256;

    private readonly char[] _identity = new char[IdentityLengthMax];

    private readonly Dictionary<string, string>.AlternateLookup<ReadOnlySpan<char>> _keys =
        new Dictionary<string, string>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <returns>The <see cref="GroupKey"/> of the line that the pipeline processed last.</returns>
    public string GetKey(HintedPipeline pipeline)
    {
        ReadOnlySpan<char> identity = _identity.AsSpan(0, pipeline.WriteIdentity(_identity));
        if (_keys.TryGetValue(identity, out var key)) return key;
        key = GroupKey.Create(pipeline.Labels, spec);
        if (identity.IsEmpty) return key;
        if (_keys.Dictionary.Count == GroupsMax) _keys.Dictionary.Clear();
        _keys.TryAdd(identity, key);
        return key;
    }
}
