namespace Weir.Protocol.Batches;

/// <summary>The target that a batch of samples was scraped from.</summary>
/// <param name="Labels">The target's own labels, with <c>job</c> and <c>instance</c>.</param>
/// <param name="Scheme"><c>http</c> or <c>https</c>.</param>
/// <param name="Attributes">OpenTelemetry resource attributes from service discovery; null for none.</param>
internal sealed record ScrapeOrigin(LabelSet Labels, string Scheme, LabelSet? Attributes = null);
