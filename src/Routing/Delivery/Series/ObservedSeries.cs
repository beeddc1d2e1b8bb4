using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Delivery.Series;

/// <param name="Endpoint">"" if all endpoints get the same samples.</param>
/// <param name="Tenant">Null if the group covers all tenants.</param>
internal readonly record struct SeriesGroupKey(string Destination, string Endpoint, string? Tenant);

/// <param name="Value">The value of the label by which series are grouped.</param>
internal readonly record struct SeriesRowKey(string Metric, string Value)
{
    /// <summary>The key of the row that collects all series for which no row of their own fits.</summary>
    public static SeriesRowKey Overflow { get; } = new("«overflow»", "");
}

internal sealed class ObservedGroup
{
    public Dictionary<SeriesRowKey, ObservedRow> Rows { get; } = [];

    /// <summary>Samples in one scrape of the targets whose interval is shorter than a minute.</summary>
    public Dictionary<(string Component, double Seconds), long> Intervals { get; } = [];
}

internal sealed class ObservedRow
{
    public DistinctCount Series { get; } = new();

    public Dictionary<string, ObservedLabel> Labels { get; } = new(StringComparer.Ordinal);

    public double SamplesPerMinute { get; set; }

    /// <summary>A series has the label <c>le</c> or <c>quantile</c>.</summary>
    public bool HasParts { get; set; }

    /// <summary>Whether some samples were pushed, so that their rate is measured instead of derived from a scrape
    /// interval.</summary>
    public bool IsPushed { get; set; }
}

internal sealed class ObservedLabel
{
    public DistinctCount Values { get; } = new();

    public string[] Examples { get; set; } = [];
}

/// <summary>Series by destination, tenant and row, within a fixed size. A node fills one from its samples, and the
/// asking node merges those of all nodes into another. Not thread-safe.</summary>
/// <param name="scale">A factor for all size limits.</param>
internal sealed class ObservedSeries(int scale = 1)
{
    public const int ExamplesMax = 3;

    // The limits on the encoded size of rows, series and labels. They add up to 7.5 MiB, which fits in one message:
    // about 20,000 rows, 1,000,000 exactly counted series, and 50,000 labels.
    private const int RowBytesMax = 1536 << 10;
    private const int SeriesBytesMax = 4096 << 10;
    private const int LabelBytesMax = 2048 << 10;

    // The encoded bytes of a row and of a label besides their text: protobuf tags, lengths and numbers.
    private const int RowOverhead = 40;
    private const int LabelOverhead = 24;

    private const int ExampleLengthMax = 80;

    private readonly ByteBudget _rows = new((long)RowBytesMax * scale);
    private readonly ByteBudget _series = new((long)SeriesBytesMax * scale);
    private readonly ByteBudget _labels = new((long)LabelBytesMax * scale);

    public Dictionary<SeriesGroupKey, ObservedGroup> Groups { get; } = [];

    public bool LacksSeries => _rows.HasRefused || _series.HasRefused;

    public bool LacksLabels => _labels.HasRefused;

    /// <returns>Null if there is no room for a new group.</returns>
    public ObservedGroup? GetOrAddGroup(SeriesGroupKey key)
    {
        if (Groups.TryGetValue(key, out var group)) return group;
        // The second RowOverhead reserves space for the group's overflow row.
        var bytes = 2 * RowOverhead + Measure(key.Destination) + Measure(key.Endpoint) + Measure(key.Tenant ?? "");
        return _series.TrySpend(bytes) ? Groups[key] = new ObservedGroup() : null;
    }

    public ObservedRow GetOrAddRow(ObservedGroup group, SeriesRowKey key)
    {
        if (group.Rows.TryGetValue(key, out var row)) return row;
        if (!_rows.TrySpend(RowOverhead + Measure(key.Metric) + Measure(key.Value))) key = SeriesRowKey.Overflow;
        return CollectionsMarshal.GetValueRefOrAddDefault(group.Rows, key, out _) ??= new ObservedRow();
    }

    /// <returns>False if the row is known to have the series already.</returns>
    public bool AddSeries(ObservedRow row, LabelSet series) =>
        row.Series.Add((uint)((series.Hash * 0x9e3779b97f4a7c15UL) >> 32), _series);

    public void AddLabels(ObservedRow row, LabelSet series, bool keepsExamples)
    {
        foreach (var (name, value) in series.Labels)
        {
            if (name == SeriesLabels.Name || GetOrAddLabel(row, name) is not { } label) continue;
            var isNew = label.Values.Add((uint)TableHash.Of(MemoryMarshal.AsBytes(value.AsSpan()), 0), _labels);
            if (isNew && keepsExamples) AddExample(label, value);
        }
    }

    public void AddInterval(ObservedGroup group, string component, double seconds, long samples)
    {
        var key = (component, seconds);
        if (group.Intervals.TryGetValue(key, out var known) || _rows.TrySpend(RowOverhead + Measure(component)))
            group.Intervals[key] = known + samples;
    }

    /// <exception cref="InvalidDataException">A sketch is malformed.</exception>
    public void Merge(ObservedRow row, SeriesRowPart part)
    {
        row.Series.Merge(part.Series, _series);
        if (double.IsFinite(part.SamplesPerMinute))
            row.SamplesPerMinute += Math.Clamp(part.SamplesPerMinute, 0, long.MaxValue);
        row.HasParts |= part.HasParts;
        row.IsPushed |= part.IsPushed;
        foreach (var other in part.Labels)
        {
            if (GetOrAddLabel(row, other.Name) is not { } label) continue;
            label.Values.Merge(other.Values, _labels);
            foreach (var example in other.Examples) AddExample(label, example);
        }
    }

    public IEnumerable<SeriesGroupPart> ToParts() => Groups.Select(group => new SeriesGroupPart
    {
        Destination = group.Key.Destination,
        Endpoint = group.Key.Endpoint,
        Tenant = group.Key.Tenant ?? "",
        Rows = { group.Value.Rows.Select(row => ToPart(row.Key, row.Value)) },
        Intervals =
        {
            group.Value.Intervals.Select(one => new ShortInterval
            {
                Component = one.Key.Component, Seconds = one.Key.Seconds, Samples = one.Value,
            }),
        },
    });

    private static SeriesRowPart ToPart(SeriesRowKey key, ObservedRow row) => new()
    {
        Metric = key.Metric,
        Value = key.Value,
        Series = row.Series.ToSketch(),
        SamplesPerMinute = row.SamplesPerMinute,
        HasParts = row.HasParts,
        IsPushed = row.IsPushed,
        Labels =
        {
            row.Labels.Select(label => new SeriesLabelPart
            {
                Name = label.Key, Values = label.Value.Values.ToSketch(), Examples = { label.Value.Examples },
            }),
        },
    };

    private static int Measure(string text) => Encoding.UTF8.GetByteCount(text);

    private ObservedLabel? GetOrAddLabel(ObservedRow row, string name)
    {
        if (row.Labels.TryGetValue(name, out var label)) return label;
        return _labels.TrySpend(LabelOverhead + Measure(name)) ? row.Labels[name] = new ObservedLabel() : null;
    }

    private void AddExample(ObservedLabel label, string value)
    {
        if (label.Examples.Length >= ExamplesMax) return;
        if (value.Length > ExampleLengthMax)
        {
            var length = ExampleLengthMax - (char.IsHighSurrogate(value[ExampleLengthMax - 2]) ? 2 : 1);
            value = $"{value.AsSpan(0, length)}…";
        }

        if (Array.IndexOf(label.Examples, value) < 0 && _labels.TrySpend(LabelOverhead + Measure(value)))
            label.Examples = [.. label.Examples, value];
    }
}
