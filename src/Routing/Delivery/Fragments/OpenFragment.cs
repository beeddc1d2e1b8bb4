using System.Diagnostics;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>A push request that is being written: its bytes, its facts, and the checkpoints of its lines.</summary>
/// <remarks>A "busy" stream, which has many bytes in one batch, gets its own <see cref="FragmentSection"/> at the end
/// of the fragment. Such a stream may have to be sent to Loki in a request of its own.</remarks>
internal sealed class OpenFragment
{
    /// <summary>A stream with this many bytes in one batch gets its own section. It keeps a section in the following
    /// fragments, until it has fewer bytes than this in one of them. A smaller section would compress badly.</summary>
    private const int BusyBytesMin = 16 * 1024;

    private const int BusyStreamsMax = 16;

    private readonly List<Checkpoint> _checkpoints = [];
    private readonly List<(ILossCounter Source, int Lines)> _unrepeatable = [];
    // The ledger counts of the lines that have no checkpoint, by how they arrived.
    private readonly List<(string Arrival, long Lines, long Bytes)> _came = [];
    private readonly StreamTally _streams = new();
    private readonly CompressedPieces _pieces = new();
    private readonly List<StreamElement> _elements = [];
    private readonly OpenSection _shared = new();
    private readonly List<OpenSection> _busy = [];

    public bool IsEmpty => BytesUsed == 0;

    public int BytesUsed { get; private set; }

    public int LineBytes { get; private set; }

    public int Entries { get; private set; }

    /// <summary>Appends the grouped entries of the batch.</summary>
    public void Append(StreamGroups groups, LogBatch batch, SnappyEncoders encoders)
    {
        if (groups.Entries == 0) return;
        for (var group = 0; group < groups.Streams; group++)
            ChooseSection(groups.GetLabels(group), groups.GetBytes(group)).Append(groups, group, batch, encoders);
        groups.Count(batch, _streams);
        Add(batch, groups.Entries, groups.LineBytes);
    }

    /// <summary>Appends an encoded piece.</summary>
    public void Append(EncodedPart part, FragmentKey key, SnappyEncoders encoders)
    {
        if (IsTelemetry(key)) _shared.Append(part);
        else _shared.AppendInPieces(part, encoders);
        Add(part, part.Facts.Entries, part.Facts.LineBytes);
    }

    private static bool IsTelemetry(FragmentKey key) =>
        FragmentKinds.Of(key.Destination) is not (FragmentKind.LokiPush or FragmentKind.RemoteWrite);

    private OpenSection ChooseSection(LabelSet labels, int bytes)
    {
        foreach (var section in _busy)
            if (section.HasOnly(labels)) return section;
        if (bytes < BusyBytesMin || _busy.Count == BusyStreamsMax || _shared.HasOnly(labels)) return _shared;
        _busy.Add(new OpenSection { Owner = labels });
        return _busy[^1];
    }

    private void Add(IBatch batch, int entries, int lineBytes)
    {
        BytesUsed = _shared.BytesUsed;
        foreach (var section in _busy) BytesUsed += section.BytesUsed;
        Entries += entries;
        LineBytes += lineBytes;
        if (batch.Losses is { } source) _unrepeatable.Add((source, entries));
        if (batch.Checkpoint is not { } checkpoint)
        {
            CountArrived(batch.Arrival, entries, lineBytes);
            return;
        }

        if (_checkpoints.Count > 0 && ReferenceEquals(_checkpoints[^1], checkpoint)) return;
        checkpoint.Retain();
        _checkpoints.Add(checkpoint);
    }

    /// <summary>Compresses the contents into a fragment, and resets this instance. The result takes over the
    /// checkpoints.</summary>
    /// <param name="source">The source component that read the lines.</param>
    public PendingFragment Seal(
        FragmentKey key, string source, IReadOnlyList<string> endpoints, SnappyEncoders encoders)
    {
        Debug.Assert(!IsEmpty, "nothing to seal");
        var isTelemetry = IsTelemetry(key);
        var sections = SealSections(encoders, isLongMatched: isTelemetry);
        var block = _pieces.Take();
        var facts = new FragmentFacts(BytesUsed, Entries, LineBytes,
            sections.Min(section => section.Facts.TimestampMin), sections.Max(section => section.Facts.TimestampMax));
        // OTLP endpoints need the data decompressed, so keep the plain bytes for a push that follows at once.
        var isKept = isTelemetry
            && endpoints.Any(endpoint => endpoint != LaneKey.Decision && !Carrier.Placeholders.Contains(endpoint));
        var fragment = new Fragment(key, endpoints, facts, block)
        {
            Rented = block.Array, Source = source, Streams = _streams.Take(),
            HasOldLines = _checkpoints.Exists(checkpoint => checkpoint.HasOldLines),
            Elements = _elements.Count > 0 ? [.. _elements] : null,
            Sections = sections.Count > 1 ? [.. sections] : [],
            Plain = isKept ? _shared.DetachPlain() : [],
        };
        var pending = new PendingFragment(fragment, [.. _checkpoints])
        {
            Unrepeatable = [.. _unrepeatable],
            Notes = [.. _came.Select(came =>
                new LedgerNote(source, key.Destination, key.Tenant, came.Arrival, came.Lines, came.Bytes))],
        };
        Clear();
        return pending;
    }

    /// <summary>Discards the contents. The sources read the lines again, or count them as lost.</summary>
    public void Abandon()
    {
        foreach (var checkpoint in _checkpoints) checkpoint.Abandon();
        foreach (var (source, lines) in _unrepeatable) source.GiveUp(lines);
        Clear();
    }

    /// <summary>Counts lines that have no checkpoint, so that the fragment can carry their ledger notes.</summary>
    private void CountArrived(string arrival, long lines, long bytes)
    {
        if (_came is [.., var last] && last.Arrival == arrival)
            _came[^1] = (arrival, last.Lines + lines, last.Bytes + bytes);
        else _came.Add((arrival, lines, bytes));
    }

    private List<FragmentSection> SealSections(SnappyEncoders encoders, bool isLongMatched)
    {
        // Loki reports an exceeded stream rate limit only for the last stream of a request, so put the largest stream
        // last.
        _busy.Sort(static (left, right) => left.BytesUsed.CompareTo(right.BytesUsed));
        var sections = new List<FragmentSection>(1 + _busy.Count);
        if (!_shared.IsEmpty) sections.Add(_shared.Seal(_pieces, _elements, encoders, isLongMatched));
        foreach (var section in _busy)
            if (!section.IsEmpty) sections.Add(section.Seal(_pieces, _elements, encoders, isLongMatched));
        return sections;
    }

    private void Clear()
    {
        _shared.Clear();
        for (var i = _busy.Count - 1; i >= 0; i--)
        {
            var section = _busy[i];
            if (section.BytesUsed < BusyBytesMin) _busy.RemoveAt(i);
            section.Clear();
        }

        BytesUsed = Entries = LineBytes = 0;
        _elements.Clear();
        _streams.Clear();
        _came.Clear();
        _checkpoints.Clear();
        _unrepeatable.Clear();
    }
}
