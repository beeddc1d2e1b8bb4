using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Collects the lines that may share an entry with given lines, for one search. Not thread-safe.</summary>
internal sealed class Neighbours
{
    /// <summary>How many characters are buffered before the lines are passed to the result, which has its own
    /// limits.</summary>
    private const int HeldLengthMax = 8 << 20;

    private const int LineCost = 100;

    private readonly Dictionary<(string Tenant, ulong Key), Source> _sources = [];
    private int _heldLength;

    public Neighbours(IEnumerable<SourceLines> requested)
    {
        var labelSets = new LabelSets();
        foreach (var one in requested)
        {
            if (one.Timestamps.Count == 0 || PushDecoder.ParseLabels(one.Stream, labelSets) is not { } stream) continue;
            _sources[(one.Tenant, EntrySource.GetKey(stream, one.MetadataValues))] =
                new Source(one.Tenant, EntrySource.GetKey(stream), new EntryWindows(one.Timestamps), []);
        }
    }

    public IEnumerable<Source> Sources => _sources.Values;

    public bool Overlaps(long oldest, long newest) => Sources.Any(source => source.Windows.Overlaps(oldest, newest));

    /// <param name="lines">The lines of one push, in the order of <see cref="MultilineEntries"/>.</param>
    /// <param name="create">Makes the result for a line.</param>
    public void Read(
        ReadOnlySpan<byte> request, ReadOnlySpan<PushLine> lines, string tenant,
        Func<ReadOnlySpan<byte>, PushLine, FoundLine?> create, NearestLines answer)
    {
        for (var count = 0; !lines.IsEmpty; lines = lines[count..])
        {
            count = 1;
            while (count < lines.Length && lines[count].Source == lines[0].Source) count++;
            if (!_sources.TryGetValue((tenant, lines[0].Source), out var source)) continue;
            var boundaries = default(EntryBoundaries);
            foreach (var line in lines[..count])
                if (boundaries.Add(line.Timestamp, request[line.Text])) source.Windows.Narrow(line.Timestamp);
            foreach (var line in lines[..count])
            {
                var time = line.Timestamp;
                if (!source.Windows.Overlaps(time, time) || !answer.Wants(time, time)
                    || create(request, line) is not { } found) continue;
                source.Held.Add(found);
                _heldLength += found.Text.Length + LineCost;
                if (_heldLength > HeldLengthMax) Flush(answer);
            }
        }
    }

    /// <summary>Passes the buffered lines on to the result. It first looks for boundaries between entries in the lines
    /// of all blocks together, and leaves out the lines that these boundaries separate from the requested
    /// entries.</summary>
    public void Flush(NearestLines answer)
    {
        foreach (var (_, _, windows, held) in Sources)
        {
            windows.Narrow(held.OrderBy(line => (line.Timestamp, line.Origin.Block, line.Index))
                .DistinctBy(line => (line.Timestamp, line.Text)));
            foreach (var line in held)
                if (windows.Overlaps(line.Timestamp, line.Timestamp)) answer.Add(line);
            held.Clear();
        }

        _heldLength = 0;
    }

    /// <param name="StreamKey">The <see cref="EntrySource"/> key of the source's labels, without its metadata.</param>
    internal sealed record Source(string Tenant, ulong StreamKey, EntryWindows Windows, List<FoundLine> Held);
}
