using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>The settings for processing the series of a scrape. A limit of 0 means no limit.</summary>
public sealed record ScrapeRules
{
    /// <summary>Whether exposed labels win over the target's labels. Otherwise they are renamed to
    /// <c>exported_…</c>.</summary>
    public bool HonorsLabels { get; init; }

    /// <summary>Whether types, help texts and units are sent along.</summary>
    public bool HonorsMetadata { get; init; } = true;

    /// <summary>Whether series with explicit timestamps get staleness markers, as other series do.</summary>
    public bool TracksTimestampsStaleness { get; init; }

    /// <summary>Whether names may have any character.</summary>
    public bool TakesUtf8Names { get; init; }

    /// <summary>Whether series get <c>__type__</c> and <c>__unit__</c>.</summary>
    public bool AddsTypeAndUnit { get; init; }

    /// <summary>Counters that started after this time, in milliseconds since the Unix epoch, get a zero sample at their
    /// start time. Older counters get none, because later samples of theirs may already have been sent, and the zero
    /// would be out of order.</summary>
    public long StartsAfter { get; init; } = long.MaxValue;

    /// <summary>Rules that change or drop scraped series before the limits are checked. Null if there are
    /// none.</summary>
    internal RelabelRules? MetricRules { get; init; }

    /// <summary>The maximum number of samples in a response, not counting those that <see cref="MetricRules"/> drop.
    /// More samples fail the scrape.</summary>
    public long SampleLimit { get; init; }

    /// <summary>The maximum number of labels of a series, including its name. More labels fail the scrape.</summary>
    public long LabelLimit { get; init; }

    /// <summary>The maximum length of a label's name in bytes. A longer name fails the scrape.</summary>
    public long LabelNameLengthLimit { get; init; }

    /// <summary>The maximum length of a label's value in bytes. A longer value fails the scrape.</summary>
    public long LabelValueLengthLimit { get; init; }
}
