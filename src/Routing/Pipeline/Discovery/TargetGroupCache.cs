using System.IO.Hashing;

namespace Weir.Routing.Pipeline.Discovery;

/// <summary>The targets of one group in a document.</summary>
/// <param name="UnknownKey">A key of the group that was ignored, or null.</param>
internal sealed record TargetGroup(IReadOnlyList<IReadOnlyDictionary<string, string>> Targets, string? UnknownKey);

/// <summary>Remembers the groups of the last version of one JSON document, so that the next version costs only its
/// changed groups. Unchanged targets stay the same objects, which later components compare by reference. Not
/// thread-safe.</summary>
public sealed class TargetGroupCache
{
    private Dictionary<UInt128, TargetGroup> _last = [];
    private Dictionary<UInt128, TargetGroup> _current = [];

    /// <param name="json">The text of one group.</param>
    internal TargetGroup GetOrAdd(ReadOnlySpan<byte> json, Func<TargetGroup> read)
    {
        var hash = XxHash128.HashToUInt128(json);
        if (!_last.TryGetValue(hash, out var group)) group = read();
        return _current[hash] = group;
    }

    /// <summary>Forgets the groups that the version which has just been read no longer has.</summary>
    internal void EndVersion()
    {
        _last = _current;
        _current = new Dictionary<UInt128, TargetGroup>(_last.Count);
    }
}
