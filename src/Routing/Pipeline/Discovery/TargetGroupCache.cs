using System.IO.Hashing;

namespace Weir.Routing.Pipeline.Discovery;

/// <summary>The targets of one group in a document.</summary>
/// <param name="Targets">Null if they did not fit into the memory.</param>
/// <param name="UnknownKey">A key of the group that was ignored, or null.</param>
/// <param name="Count">The number of its targets.</param>
/// <param name="Bytes">The memory that they take.</param>
internal sealed record TargetGroup(
    IReadOnlyList<IReadOnlyDictionary<string, string>>? Targets, string? UnknownKey, int Count, long Bytes);

/// <summary>Remembers the groups of the last version of one JSON document, so that the next version costs only its
/// changed groups. Unchanged targets stay the same objects, which later components compare by reference. Not
/// thread-safe.</summary>
public sealed class TargetGroupCache
{
    private Dictionary<UInt128, TargetGroup> _last = [];
    private Dictionary<UInt128, TargetGroup> _current = [];

    /// <summary>The memory of the targets of the last version that was read, in JSON or YAML.</summary>
    internal long Bytes { get; private set; }

    /// <param name="json">The text of one group.</param>
    internal TargetGroup GetOrAdd(ReadOnlySpan<byte> json, Func<TargetGroup> read)
    {
        var hash = XxHash128.HashToUInt128(json);
        if (!_last.TryGetValue(hash, out var group)) group = read();
        if (group.Targets is not null) _current[hash] = group;
        return group;
    }

    /// <summary>Forgets the groups that the version which has just been read no longer has.</summary>
    internal void EndVersion(long bytes)
    {
        Bytes = bytes;
        _last = _current;
        _current = new Dictionary<UInt128, TargetGroup>(_last.Count);
    }

    /// <summary>Forgets the groups of a version that was not read to its end.</summary>
    internal void Abandon() => _current.Clear();
}
