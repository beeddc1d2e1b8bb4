using System.Text;
using Weir.Node.Collect.Sources.FileLog.Operators;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>The records that one <c>recombine</c> operator is joining. They are consecutive records of one file.
/// </summary>
/// <param name="bytesMax">The size that a joined text never exceeds.</param>
internal sealed class RecordGroup(RecombineOperator rule, int bytesMax)
{
    private readonly StringBuilder _text = new();
    private FileRecord? _kept;
    private object? _source;
    private long _bytes;
    private int _count;
    private bool _hasMarked;

    public RecombineOperator Rule => rule;

    public bool IsOpen => _kept is not null;

    /// <summary>The <see cref="FileRecord.Start"/> of the group's first record.</summary>
    public long? Start { get; private set; }

    /// <summary>Whether the group must end before this record.</summary>
    public bool EndsBefore(FileRecord record, string text, bool isMarked) => IsOpen
        && ((isMarked && rule.MarksStart) || !Equals(_source, GetSource(record)) || _bytes + Measure(text) > bytesMax);

    /// <returns>Whether the group ends with this record.</returns>
    public bool Add(FileRecord record, string text, bool isMarked)
    {
        if (!IsOpen)
        {
            Start = record.Start;
            _source = GetSource(record);
        }

        if (!IsOpen || rule.KeepsNewest) _kept = record;
        _bytes += Measure(text);
        if (_text.Length > 0) _text.Append(rule.Separator);
        _text.Append(text);
        _count++;
        _hasMarked |= isMarked;
        var isFull = _bytes > rule.BytesMax || _count >= rule.RecordsMax || (!_hasMarked && _count >= rule.UnmarkedMax);
        return isFull || (isMarked && !rule.MarksStart);
    }

    /// <summary>Ends the group.</summary>
    /// <returns>The joined record, or null if the group is empty.</returns>
    public FileRecord? Take()
    {
        if (_kept is not { } joined) return null;
        rule.Field.Set(joined, _text.ToString());
        joined.Start = Start;
        _kept = null;
        _text.Clear();
        _bytes = 0;
        _count = 0;
        _hasMarked = false;
        return joined;
    }

    private long Measure(string text) =>
        Encoding.UTF8.GetByteCount(text) + (_text.Length > 0 ? Encoding.UTF8.GetByteCount(rule.Separator) : 0);

    private object? GetSource(FileRecord record) =>
        rule.Source is { } field && field.TryGet(record, out var value) ? value as string : null;
}
