using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>An entry that a stage keeps from one batch to a later one, with its extracted values. Its line may
/// grow.</summary>
/// <remarks>Its buffers are rented from the pool while it holds an entry.</remarks>
internal sealed class HeldEntry
{
    /// <summary>The largest line buffer that is kept for reuse after the line was released.</summary>
    private const int SpareBytesMax = 16 * 1024;

    private Entry _entry;
    private LabelSet? _origin;
    private byte[] _line = [];
    private byte[] _rest = [];
    private ExtractedValue[] _values = [];
    private HeldName[] _names = [];
    private int _restLength;
    private byte[]? _record; // cached result of Encode, until the entry changes

    public int LineLength { get; private set; }

    public long Resume => _entry.Resume;

    public long Timestamp => _entry.Timestamp;

    public LabelSet Labels => _entry.Labels;

    public bool IsStderr => _entry.IsStderr;

    /// <summary>The number of lines that <c>stage.multiline</c> has joined in this entry. It changes only together with
    /// the line.</summary>
    public int Lines { get; set; }

    /// <summary>The <see cref="StageBatch.Silence"/> at which the entry's last line arrived. It is not stored in the
    /// spool.</summary>
    public long LastAt { get; set; }

    /// <summary>Whether the entry's stream has been silent for <paramref name="waitMax"/> nanoseconds.</summary>
    public bool IsOverdue(StageBatch batch, long waitMax) => batch.Silence - LastAt >= waitMax;

    /// <param name="record">From <see cref="Encode"/>.</param>
    public static HeldEntry Decode(ReadOnlySpan<byte> record, LabelSets sets)
    {
        var (held, labels, origin) = (new HeldEntry(), new List<Label>(), new List<Label>());
        var names = new List<HeldName>();
        for (var fields = new FieldReader(record); fields.TryRead();)
        {
            switch (fields.Field)
            {
                case HeldRecord.Timestamp: held._entry.Timestamp = (long)fields.Number; break;
                case HeldRecord.Labels: labels.Add(HeldRecord.ReadLabel(fields.Bytes)); break;
                case HeldRecord.Origin: origin.Add(HeldRecord.ReadLabel(fields.Bytes)); break;
                case HeldRecord.Lines: held.Lines = (int)fields.Number; break;
                case HeldRecord.Line: held.AppendLine(fields.Bytes); break;
                case HeldRecord.Stderr: held._entry.IsStderr = fields.Number != 0; break;
                case HeldRecord.Metadata:
                    held._entry.MetadataStart = held.Keep(fields.Bytes);
                    held._entry.MetadataLength = fields.Bytes.Length;
                    break;
                case HeldRecord.Value:
                    var kind = HeldRecord.ReadPair(fields.Bytes, out var name, out var text);
                    names.Add(new(held.Keep(name), name.Length, new(kind, held.Keep(text), text.Length)));
                    break;
            }
        }

        (held._entry.Labels, held._origin) = (sets.Of(labels.ToArray()), sets.Of(origin.ToArray()));
        held._names = [.. names];
        return held;
    }

    /// <summary>Encodes the entry for the spool, and returns the same array until the entry changes. Values are stored
    /// by name, because another pipeline has other slots.</summary>
    /// <param name="record">Scratch space.</param>
    /// <param name="pair">Scratch space.</param>
    public byte[] Encode(in HeldHeader header, SlotTable slots, FieldBuffer record, FieldBuffer pair)
    {
        if (_record is not null) return _record;
        record.Clear();
        HeldRecord.WriteHeader(record, header);
        record.Fixed64(HeldRecord.Timestamp, (ulong)_entry.Timestamp);
        HeldRecord.WriteLabels(record, pair, HeldRecord.Labels, _entry.Labels);
        HeldRecord.WriteLabels(record, pair, HeldRecord.Origin, _origin!);
        record.Bytes(HeldRecord.Metadata, Metadata);
        record.Number(HeldRecord.Lines, (ulong)Lines);
        for (var slot = 0; slot < _values.Length; slot++)
            HeldRecord.WriteValue(record, pair, slots.Utf8Of(slot), _values[slot].Kind, GetText(_values[slot]));
        foreach (var (start, length, value) in _names)
            HeldRecord.WriteValue(record, pair, _rest.AsSpan(start, length), value.Kind, GetText(value));
        record.Bytes(HeldRecord.Line, Line);
        if (IsStderr) record.Number(HeldRecord.Stderr, 1);
        return _record = record.Written.ToArray();
    }

    /// <summary>Adds the entry, without its extracted values, to a batch that has not entered a pipeline. Then gives
    /// the entry's buffers back to the pool.</summary>
    public void MoveTo(LogBatch batch)
    {
        var metadata = batch.Append(Metadata);
        ref var entry = ref batch.Add(_entry.Timestamp, _entry.Labels, Line, resume: 0);
        (entry.MetadataStart, entry.MetadataLength) = (metadata, _entry.MetadataLength);
        entry.IsStderr = _entry.IsStderr;
        Return();
    }

    /// <summary>Copies the time, labels, metadata and extracted values of an entry. The line starts empty: add it with
    /// <see cref="AppendLine"/>.</summary>
    public void Take(StageBatch batch, int entry)
    {
        _entry = batch.Lines[entry];
        _origin = batch.OriginOf(entry);
        _record = null;
        LineLength = 0;
        _restLength = 0;
        _entry.MetadataStart = Keep(batch.Lines.Metadata(_entry));
        if (_values.Length != batch.Slots.Count) _values = new ExtractedValue[batch.Slots.Count];
        for (var slot = 0; slot < _values.Length; slot++) _values[slot] = Keep(batch, batch.Get(entry, slot));
        TakeNames(batch, entry);
    }

    /// <summary>Sets the position from which the source must resume to read the whole entry again.</summary>
    public void ResumeAt(long resume) => _entry.Resume = resume;

    public void AppendLine(ReadOnlySpan<byte> text)
    {
        Append(ref _line, LineLength, text);
        LineLength += text.Length;
        _record = null;
    }

    public ReadOnlySpan<byte> Line => _line.AsSpan(0, LineLength);

    public ReadOnlySpan<byte> Metadata => _rest.AsSpan(_entry.MetadataStart, _entry.MetadataLength);

    public void TruncateLine(int length) => (LineLength, _record) = (length, null);

    /// <summary>Adds the entry to a batch, copying its line and values into the arena. Then gives the entry's buffers
    /// back to the pool.</summary>
    /// <returns>The index of the entry in the batch. The caller still has to emit it.</returns>
    public int Restore(StageBatch batch, int order)
    {
        var index = Copy(batch, order);
        Return();
        return index;
    }

    /// <summary>Adds the entry to a batch and clears its line. The time, labels and values are kept for further lines
    /// of the same block.</summary>
    public int RestoreLine(StageBatch batch, int order)
    {
        var index = Copy(batch, order);
        TruncateLine(0);
        if (_line.Length <= SpareBytesMax) return index;
        BufferPool.Return(_line);
        _line = [];
        return index;
    }

    public void Return()
    {
        if (_line.Length > 0) BufferPool.Return(_line);
        if (_rest.Length > 0) BufferPool.Return(_rest);
        _line = _rest = [];
        _names = [];
        _origin = null;
        TruncateLine(0);
    }

    private ReadOnlySpan<byte> GetText(ExtractedValue value) =>
        value.HasText ? _rest.AsSpan(value.Start, value.Length) : [];

    private int Copy(StageBatch batch, int order)
    {
        var rest = batch.Lines.Append(_rest.AsSpan(0, _restLength));
        var entry = _entry;
        entry.LineLength = LineLength;
        entry.LineStart = batch.Lines.Append(Line);
        entry.MetadataStart += rest;
        var index = batch.Add(entry, _origin!, order);
        for (var slot = 0; slot < _values.Length; slot++)
            batch.Set(index, slot, _values[slot] with { Start = _values[slot].Start + rest });
        foreach (var (start, length, value) in _names)
        {
            // An entry that was decoded from the spool also lists names that are marked as absent. Skip such a name
            // unless a stage of this pipeline mentions it, because absence can only be stored in the name's slot.
            if (value.Exists || batch.Slots.TryFind(_rest.AsSpan(start, length), out _))
                batch.SetNamed(index, start + rest, length, value with { Start = value.Start + rest });
        }

        return index;
    }

    private void TakeNames(StageBatch batch, int entry)
    {
        var cursor = 0;
        if (!batch.NextNamed(entry, ref cursor, out var named))
        {
            _names = [];
            return;
        }

        var names = new List<HeldName>();
        do
        {
            var name = Keep(batch.Lines.Bytes.Slice(named.NameStart, named.NameLength));
            names.Add(new HeldName(name, named.NameLength, Keep(batch, named.Value)));
        }
        while (batch.NextNamed(entry, ref cursor, out named));
        _names = [.. names];
    }

    private ExtractedValue Keep(StageBatch batch, ExtractedValue value) =>
        value.HasText ? value with { Start = Keep(batch.Text(value)) } : value;

    private int Keep(ReadOnlySpan<byte> text)
    {
        Append(ref _rest, _restLength, text);
        _restLength += text.Length;
        return _restLength - text.Length;
    }

    private static void Append(ref byte[] to, int length, ReadOnlySpan<byte> text)
    {
        if (to.Length - length < text.Length)
        {
            var grown = BufferPool.Rent(Math.Max(to.Length * 2, length + text.Length));
            to.AsSpan(0, length).CopyTo(grown);
            if (to.Length > 0) BufferPool.Return(to);
            to = grown;
        }

        text.CopyTo(to.AsSpan(length));
    }

    private readonly record struct HeldName(int Start, int Length, ExtractedValue Value);
}
