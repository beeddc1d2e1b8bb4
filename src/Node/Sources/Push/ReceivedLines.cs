using System.Text.Unicode;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Push;

/// <summary>The lines of one request, in batches.</summary>
/// <param name="tenant">"" where the request names none.</param>
internal sealed class ReceivedLines(IComponentHost host, string tenant)
{
    private const int BatchLinesMax = 4096;
    private const int FirstBytes = 4096;
    private const int FirstLines = 16;
    private const string JobLabel = "job";
    private const string TenantLabel = "__tenant_id__";

    // A replacement takes three bytes, and may stand for a single one.
    private const int CleanGrowthMax = 3;

    private readonly List<IBatch> _batches = [];
    private LogBatch? _last;
    private long _now = UnixNanoseconds.Of(host.Time.GetUtcNow());
    private int _count;

    /// <summary>Entries that a rule drops.</summary>
    public int Unwanted { get; set; }

    /// <summary>What there is so far.</summary>
    public PushedBatches Batches => new(_batches, _count, _batches.Sum(batch => (long)batch.BytesHeld), Unwanted);

    /// <summary>The time of arrival. Equal lines of equal times are one for Loki, so each line gets a nanosecond of its
    /// own.</summary>
    public long NextTime() => _now++;

    /// <summary>Hidden labels go, the tenant comes; where no label is left, the component's id is the job.</summary>
    public LabelSet LabelsOf(IEnumerable<KeyValuePair<string, string>> labels)
    {
        var shown = labels.Where(label => !label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)
            && label.Value.Length > 0).Select(label => new Label(label.Key, label.Value)).ToList();
        if (shown.Count == 0) shown.Add(new Label(JobLabel, host.Id));
        if (tenant.Length > 0) shown.Add(new Label(TenantLabel, tenant));
        return host.Labels.Of([.. shown]);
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
        var room = batch.Reserve(PushRequestWriter.MetadataBytes(name.Length, value.Length)).Span;
        var written = PushRequestWriter.WriteMetadata(room, name, value);
        var at = batch.Advance(written);
        ref var entry = ref batch[batch.Count - 1];
        if (entry.MetadataLength == 0) entry.MetadataStart = at;
        entry.MetadataLength += written;
    }

    /// <summary>Lets go of all lines.</summary>
    public void Discard()
    {
        foreach (var batch in _batches) batch.Dispose();
        _batches.Clear();
        _last = null;
    }

    /// <summary>Many pushes are small, and many wait: the first batch begins small and grows.</summary>
    private LogBatch StartBatch(int bytes)
    {
        if (_last is not null && PackedLines.IsWorthPacking(_last)) _batches[^1] = new PackedLines(_last);
        _last = _last is null ? new LogBatch(Math.Max(bytes, FirstBytes), FirstLines) : new LogBatch();
        _batches.Add(_last);
        return _last;
    }
}
