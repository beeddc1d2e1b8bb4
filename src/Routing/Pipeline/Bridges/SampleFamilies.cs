using System.Text;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>The metadata of a metric.</summary>
internal sealed record SampleFamily(
    string Name, MetricType Type = MetricType.Unknown, string Help = "", string Unit = "");

/// <summary>The metric metadata of one source, from the current scrape and from the last earlier scrape that had
/// any.</summary>
internal sealed class SampleFamilies
{
    private const string Total = "_total";

    private static readonly Dictionary<string, SampleFamily> Reports = new SampleFamily[]
    {
        new("up", MetricType.Gauge, "1 if the scrape succeeded, and 0 if it failed."),
        new("scrape_duration_seconds", MetricType.Gauge, "How long the scrape took.", "seconds"),
        new("scrape_samples_scraped", MetricType.Gauge, "Samples in the target's response."),
        new("scrape_samples_post_metric_relabeling", MetricType.Gauge, "Samples that metric relabeling kept."),
        new("scrape_series_added", MetricType.Gauge, "Series that the previous scrape did not have."),
    }.ToDictionary(family => family.Name);

    private Dictionary<string, SampleFamily> _current = [];
    private Dictionary<string, SampleFamily> _previous = [];

    /// <param name="metadata">Encoded <c>MetricMetadata</c> messages, as field 3 of a <c>WriteRequest</c>.</param>
    public void Add(ReadOnlySpan<byte> metadata)
    {
        var entries = new FieldReader(metadata);
        while (entries.TryRead())
        {
            var family = Read(entries.Bytes);
            _current[family.Name] = family;
        }
    }

    public void EndScrape()
    {
        if (_current.Count == 0) return;
        _previous = _current;
        _current = [];
    }

    /// <summary>Finds the metric that a sample belongs to, under its name in OTLP.</summary>
    /// <param name="isStale">Whether the sample is a stale marker. Such a marker ends a series of an earlier scrape, so
    /// that scrape's metadata is tried first.</param>
    public (SampleFamily Family, SampleRole Role) Find(string name, bool isStale)
    {
        if (Reports.TryGetValue(name, out var report)) return (report, SampleRole.Value);
        var earlier = isStale ? Find(_previous, name) : null;
        return earlier ?? Find(_current, name) ?? (new SampleFamily(name), SampleRole.Value);
    }

    private static (SampleFamily, SampleRole)? Find(Dictionary<string, SampleFamily> families, string name)
    {
        if (families.TryGetValue(name, out var family))
        {
            return family.Type switch
            {
                MetricType.Summary => (family, SampleRole.Bound),
                MetricType.Histogram => (family, SampleRole.Native),
                _ => (family, SampleRole.Value),
            };
        }

        var suffix = name.LastIndexOf('_');
        if (suffix < 0 || !families.TryGetValue(name[..suffix], out family)) return null;
        return (family.Type, name[suffix..]) switch
        {
            (MetricType.Histogram, "_bucket") => (family, SampleRole.Bound),
            (MetricType.Histogram or MetricType.Summary, "_sum") => (family, SampleRole.Sum),
            (MetricType.Histogram or MetricType.Summary, "_count") => (family, SampleRole.Count),
            (MetricType.Histogram or MetricType.Summary, "_created") => (family, SampleRole.Created),
            // OpenMetrics names these families without the suffix that their samples have.
            (MetricType.Counter, Total) or (MetricType.Info, "_info") =>
                (family with { Name = name }, SampleRole.Value),
            (MetricType.Counter, "_created") => (family with { Name = family.Name + Total }, SampleRole.Created),
            _ => null,
        };
    }

    private static SampleFamily Read(ReadOnlySpan<byte> metadata)
    {
        var family = new SampleFamily("");
        var fields = new FieldReader(metadata);
        while (fields.TryRead())
        {
            var text = Encoding.UTF8.GetString(fields.Bytes);
            family = fields.Field switch
            {
                MetricMetadata.TypeField => family with { Type = (MetricType)fields.Number },
                MetricMetadata.NameField => family with { Name = text },
                MetricMetadata.HelpField => family with { Help = text },
                MetricMetadata.UnitField => family with { Unit = text },
                _ => family,
            };
        }

        return family;
    }
}
