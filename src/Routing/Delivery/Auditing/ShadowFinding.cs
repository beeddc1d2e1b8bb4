namespace Weir.Routing.Delivery.Auditing;

/// <summary>The ways in which the lines that a configuration would send can differ from the lines at an
/// endpoint.</summary>
public enum ShadowDifference : byte
{
    /// <summary>The lines were not found at the endpoint. Only a few of them are searched for in other streams and at
    /// other times.</summary>
    Lacking,

    /// <summary>The endpoint has the lines with other labels.</summary>
    Labels,

    /// <summary>The endpoint has the lines with other timestamps.</summary>
    Time,

    /// <summary>The endpoint has lines with another text at the same time.</summary>
    Text,

    /// <summary>The endpoint has lines in this stream that Weir would not send.</summary>
    Surplus,
}

/// <param name="Stream">The labels of the stream, as Weir would send them.</param>
/// <param name="Lines">The number of lines with this difference.</param>
/// <param name="Example">The text of one of these lines.</param>
/// <param name="Stored">The endpoint's version: its labels, its line, or the offset of its timestamp. Empty if there is
/// no counterpart.</param>
public sealed record ShadowFinding(
    ShadowDifference Difference, string Stream, long Lines, string Example, string Stored);

/// <param name="Problem">Why the endpoint could not be queried; empty if the queries succeeded.</param>
public sealed record ShadowResult(IReadOnlyList<ShadowFinding> Findings, string Problem);

/// <param name="Timestamp">Nanoseconds since the Unix epoch.</param>
public readonly record struct ShadowEntry(long Timestamp, string Line);
