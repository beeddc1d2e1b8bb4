using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operations.LiveTail;

/// <summary>Joins lines into entries, for one live tail, if they come from a node of 0.4.0 or older, which does not
/// join them itself. Such a node sends only the lines that match the filter, so lines are joined only if the filter
/// passes every line of their stream.</summary>
internal sealed class OlderNodeEntries(LogFilter filter)
{
    private const int SourcesMax = 10_000;

    private readonly Dictionary<(string Node, string Destination, string Tenant, ulong Key), Source> _sources = [];

    /// <returns>The id of the line's entry.</returns>
    public ulong Add(string node, TailLine line, LabelSet stream)
    {
        var key = (node, line.Destination, line.Tenant, Key: EntrySource.GetKey(stream));
        if (_sources.Count >= SourcesMax) _sources.Clear();
        var source = _sources.GetValueOrDefault(key);
        source.Reader.Read(line.Timestamp, null, [], line.Line.Span);
        if (!source.Reader.Continues || filter.Levels != LogFilter.AllLevels || !filter.IsDecidedByLevel(stream))
            source.EntryId = EntrySource.GetEntryId(key.Key, line.Timestamp, line.Line.Span);
        _sources[key] = source;
        return source.EntryId;
    }

    /// <summary>Forgets all open entries. Call it after lines were lost, so that later lines do not continue an earlier
    /// entry.</summary>
    public void Reset() => _sources.Clear();

    private struct Source
    {
        public EntryReader Reader;
        public ulong EntryId;
    }
}
