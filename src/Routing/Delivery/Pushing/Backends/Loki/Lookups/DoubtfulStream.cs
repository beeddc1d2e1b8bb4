using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <summary>A stream of a push whose outcome is unknown, with the time range of its entries.</summary>
/// <param name="labels">The labels with a non-empty value. Loki drops the others.</param>
internal sealed class DoubtfulStream(IReadOnlyDictionary<string, string> labels)
{
    public IReadOnlyDictionary<string, string> Labels => labels;

    /// <summary>The sorted label names. Streams with the same names are queried together.</summary>
    public string Signature { get; } = string.Join(',', labels.Keys.Order(StringComparer.Ordinal));

    public int Entries { get; private set; }

    /// <summary>The oldest timestamp, in Unix nanoseconds.</summary>
    public long From { get; private set; } = long.MaxValue;

    /// <summary>The newest timestamp, in Unix nanoseconds.</summary>
    public long Until { get; private set; } = long.MinValue;

    /// <returns>Null if the text is malformed, or has no label with a value.</returns>
    public static DoubtfulStream? Parse(ReadOnlySpan<byte> text)
    {
        var parsed = new List<Label>();
        if (!LabelText.TryParse(text, parsed, out _)) return null;
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in parsed)
            if (value.Length > 0) labels[name] = value;
        return labels.Count > 0 ? new DoubtfulStream(labels) : null;
    }

    public void Add(long timestamp)
    {
        Entries++;
        From = Math.Min(From, timestamp);
        Until = Math.Max(Until, timestamp);
    }

    /// <summary>Whether the labels in a query result include all labels of this stream.</summary>
    /// <param name="more">Receives the result's other labels, except those that Loki adds. They include structured
    /// metadata, if the result does not list it separately.</param>
    public bool IsNamedBy(IReadOnlyDictionary<string, string> answered, Dictionary<string, string> more)
    {
        more.Clear();
        foreach (var (name, value) in labels)
            if (!answered.TryGetValue(name, out var stored) || stored != value) return false;
        foreach (var (name, value) in answered)
            if (value.Length > 0 && !labels.ContainsKey(name) && !LokiLabels.IsAdded(name, value, labels.Values))
                more[name] = value;
        return true;
    }

    /// <summary>Whether a stream that Loki reports with these labels can be this stream. It must have all labels of
    /// this stream, and no others except those that Loki adds.</summary>
    public bool IsShownAs(IReadOnlyDictionary<string, string> shown)
    {
        var more = new Dictionary<string, string>(StringComparer.Ordinal);
        return IsNamedBy(shown, more) && more.Count == 0;
    }

    /// <summary>Returns a copy of the stream without some of its labels.</summary>
    /// <returns>The unchanged stream if no label would remain.</returns>
    public DoubtfulStream Without(Func<string, bool> isLeftOut)
    {
        var rest = labels.Where(label => !isLeftOut(label.Key)).ToDictionary();
        return rest.Count == 0 ? this : new(new SortedDictionary<string, string>(rest, StringComparer.Ordinal));
    }
}
