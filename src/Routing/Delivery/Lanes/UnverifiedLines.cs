namespace Weir.Routing.Delivery.Lanes;

/// <summary>Lines that count as delivered, although Loki's answer could have hidden their rejection.</summary>
/// <param name="Account">The ledger account of the lines' fragment.</param>
internal sealed record UnverifiedLines(long Account, int Lines)
{
    /// <summary>Identifies the URL if it accepts any request, so that the lane keeps a copy of the lines; otherwise
    /// empty.</summary>
    public string AcceptedBy { get; init; } = "";
}
