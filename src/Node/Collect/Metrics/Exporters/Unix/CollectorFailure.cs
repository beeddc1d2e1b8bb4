namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Why a collector, or a part of it, is missing from a page.</summary>
/// <param name="IsDenied">Whether the cause is a missing permission.</param>
internal sealed record CollectorFailure(string Reason, bool IsDenied);
