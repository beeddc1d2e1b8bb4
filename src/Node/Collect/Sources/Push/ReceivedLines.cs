using System.Text.Unicode;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The lines of one request, in batches.</summary>
/// <param name="tenant">The tenant, or "" if the request has none.</param>
/// <param name="share">Grows with the lines and their labels. Null if the caller reserves the memory.</param>
internal sealed class ReceivedLines(IComponentHost host, string tenant, PushShare? share)
{
    private const int BatchLinesMax = 4096;
    private const int FirstBytes = 4096;
    private const int FirstLines = 16;
    private const string JobLabel = "job";
    private const string TenantLabel = "__tenant_id__";

    // The maximum growth of a line, as a factor: one invalid byte becomes U+FFFD, which takes three bytes.
    private const int CleanGrowthMax = 3;

    private readonly List<IBatch> _batches = [];
    private readonly HashSet<LabelSet> _streams = [];
    private long _labelBytes;
    private LogBatch? _last;
    private long _now = UnixNanoseconds.Of(host.Time.GetUtcNow());
    private int _count;

    /// <summary>The number of entries that relabeling rules dropped.</summary>
    public int Unwanted { get; set; }

    /// <summary>The batches and counts so far.</summary>
    public PushedBatches Batches =>
        new(_batches, _count, _labelBytes + _batches.Sum(batch => (long)batch.BytesHeld), Unwanted);

    /// <summary>Returns the arrival time, plus a nanosecond for each call, because Loki deduplicates equal lines with
    /// equal timestamps.</summary>
    public long NextTime() => _now++;

    /// <summary>Removes hidden and empty labels, and adds the tenant. If no label is left, sets <c>job</c> to the
    /// component's id.</summary>
    public LabelSet LabelsOf(IEnumerable<KeyValuePair<string, string>> labels)
    {
        var shown = labels.Where(label => !label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)
            && label.Value.Length > 0).Select(label => new Label(label.Key, label.Value)).ToList();
        if (shown.Count == 0) shown.Add(new Label(JobLabel, host.Id));
        if (tenant.Length > 0) shown.Add(new Label(TenantLabel, tenant));
        var stream = host.Labels.Of([.. shown]);
        if (share is null || !_streams.Add(stream)) return stream;

        var bytes = stream.EstimateBytes();
        _labelBytes += bytes;
        share.Add(bytes);
        return stream;
    }

    public void Add(long timestamp, LabelSet labels, ReadOnlySpan<byte> line)
    {
        var batch = _last is { Count: < BatchLinesMax } && _last.BytesUsed + line.Length <= LogBatch.ArenaDefault
            ? _last : StartBatch(line.Length);
        _count++;
        if (Utf8.IsValid(line))
        {
            batch.Add(timestamp, labels, line, resume: 0);
            return;
        }

        if (line.Length > LogBatch.ArenaDefault) share?.Add((long)line.Length * CleanGrowthMax);
        var room = batch.Reserve(line.Length * CleanGrowthMax).Span;
        FieldText.Clean(line, room, out var length);
        batch.Add(timestamp, labels, batch.Advance(length), length, resume: 0);
    }

    /// <summary>Adds structured metadata to the line added last.</summary>
    public void AddMetadata(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (TextRepair.RepairUtf8(name) is { } validName) name = validName;
        if (TextRepair.RepairUtf8(value) is { } validValue) value = validValue;
        var batch = _last!;
        if (value.Length > LogBatch.ArenaDefault) share?.Add((long)value.Length * MemoryCosts.LargeEntryByte);
        var room = batch.Reserve(PushRequestWriter.MetadataBytes(name.Length, value.Length)).Span;
        var written = PushRequestWriter.WriteMetadata(room, name, value);
        var at = batch.Advance(written);
        ref var entry = ref batch[batch.Count - 1];
        if (entry.MetadataLength == 0) entry.MetadataStart = at;
        entry.MetadataLength += written;
    }

    /// <summary>Disposes all batches.</summary>
    public void Discard()
    {
        foreach (var batch in _batches) batch.Dispose();
        _batches.Clear();
        _last = null;
    }

    /// <summary>Starts a new batch. The first one starts small, because many pushes are small, and many may be
    /// queued.</summary>
    private LogBatch StartBatch(int bytes)
    {
        if (_last is not null && PackedLines.IsWorthPacking(_last)) _batches[^1] = new PackedLines(_last);
        if (_last is not null) share?.Add(_batches[^1].BytesHeld);
        if (bytes > LogBatch.ArenaDefault) share?.Foresee((long)bytes * MemoryCosts.LargeEntryByte);
        _last = _last is null ? new LogBatch(Math.Max(bytes, FirstBytes), FirstLines) : new LogBatch();
        _batches.Add(_last);
        return _last;
    }
}
