using System.Buffers;
using System.Text;

namespace Weir.Protocol.Batches;

/// <summary>One label: a name and its value.</summary>
public readonly record struct Label(string Name, string Value);

/// <summary>An immutable set of labels, sorted by name, each name once. It identifies a stream of a tenant.</summary>
/// <remarks>Only <see cref="LabelSets"/> creates instances, so equal sets are nearly always the same object. Equal sets
/// may be separate objects for scraped series, or after the table was cleared: <see cref="Equals(LabelSet)"/> compares
/// their content.</remarks>
public sealed class LabelSet : IEquatable<LabelSet>
{
    /// <summary>Labels with this prefix are left out of <see cref="Stream"/>, so they are not sent to Loki.
    /// Relabelling, tenants and discovery use them.</summary>
    public const string HiddenPrefix = "__";

    [ThreadStatic]
    // a reused buffer for rendering labels, because a high-cardinality label creates many streams
    private static ArrayBufferWriter<byte>? _text;

    private readonly Label[] _labels;
    private byte[]? _stream;
    private byte[]? _series;
    private int _seriesBytes;

    internal LabelSet(Label[] sorted, ulong hash, bool isListed)
    {
        _labels = sorted;
        Hash = hash;
        IsListed = isListed;
    }

    /// <summary>The labels, sorted by name in ordinal order.</summary>
    public ReadOnlySpan<Label> Labels => _labels;

    public int Count => _labels.Length;

    /// <summary>A hash that is the same in all processes and versions. Streams are distributed over shards by
    /// it.</summary>
    public ulong Hash { get; }

    /// <summary>The stream as Loki names it, <c>{a="b", c="d"}</c> in UTF-8, without hidden labels.</summary>
    public ReadOnlySpan<byte> Stream => _stream ??= RenderStream();

    /// <summary><see cref="Stream"/> as memory, for callers that keep it.</summary>
    public ReadOnlyMemory<byte> StreamMemory => _stream ??= RenderStream();

    /// <summary>The series in the encoding of remote write: all labels as fields of a <c>TimeSeries</c>.</summary>
    /// <remarks>Delivery does not use this property, because the cached bytes would be a third of a scraped series'
    /// memory.</remarks>
    public ReadOnlySpan<byte> Series => _series ??= RenderSeries();

    /// <summary>Whether the set was interned. Scraped series, and the sets that are derived from them, are
    /// not.</summary>
    internal bool IsListed { get; }

    /// <summary>The length of <see cref="Series"/>.</summary>
    internal int SeriesBytes => _seriesBytes > 0 ? _seriesBytes : _seriesBytes = LabelFields.Measure(_labels);

    /// <summary>Estimates the heap that the set takes while it is in a table. Its names are shared with other sets, and
    /// its values may not be.</summary>
    internal int EstimateBytes()
    {
        const int SetBytes = 192, LabelBytes = 40;
        var bytes = SetBytes;
        foreach (var label in _labels) bytes += LabelBytes + label.Value.Length * sizeof(char);
        return bytes;
    }

    public bool TryGet(string name, out string value)
    {
        int low = 0, high = _labels.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var order = string.CompareOrdinal(_labels[middle].Name, name);
            if (order == 0)
            {
                value = _labels[middle].Value;
                return true;
            }

            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }

        value = "";
        return false;
    }

    public bool Equals(LabelSet? other) =>
        ReferenceEquals(this, other)
        || (other is not null && Hash == other.Hash && _labels.AsSpan().SequenceEqual(other._labels));

    public override bool Equals(object? obj) => Equals(obj as LabelSet);

    public override int GetHashCode() => (int)Hash;

    /// <summary>The text of <see cref="Stream"/>, but with invalid label names in quotes. Label sets are stored in this
    /// form, for example with read positions.</summary>
    public override string ToString() => Encoding.UTF8.GetString(
        Array.TrueForAll(_labels, label => LabelText.IsName(label.Name)) ? Stream : RenderStream(quotesNames: true));

    private byte[] RenderSeries()
    {
        var fields = new byte[SeriesBytes];
        LabelFields.Write(_labels, fields);
        return fields;
    }

    private byte[] RenderStream(bool quotesNames = false)
    {
        var text = _text ??= new ArrayBufferWriter<byte>(1024);
        text.ResetWrittenCount();
        var shown = Array.Exists(_labels, IsHidden) ? Array.FindAll(_labels, label => !IsHidden(label)) : _labels;
        LabelText.Write(shown, text, quotesNames);
        return text.WrittenSpan.ToArray();

        static bool IsHidden(Label label) => label.Name.StartsWith(HiddenPrefix, StringComparison.Ordinal);
    }
}
