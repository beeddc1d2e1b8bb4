using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>The delivery state of a line. If a line is found in several places, the state that comes last here
/// wins.</summary>
internal enum LineState : byte { Delivered, Waiting, Refused }

/// <summary>Where lines were found.</summary>
/// <param name="Tenant">The tenant; "" for none.</param>
/// <param name="Block">A number that grows with the order of arrival, and orders lines with the same timestamp.</param>
internal readonly record struct LineOrigin(string Tenant, long Block, LineState State = LineState.Delivered)
{
    /// <summary>The id of the node where the line was found; "" on that node itself.</summary>
    public string Node { get; init; } = "";

    /// <summary>Whether the node may have received the line from another node.</summary>
    public bool IsSecondHand { get; init; }
}

/// <summary>A line that a search has found.</summary>
/// <param name="Stream">The line's stream, including its <see cref="ServiceName"/>.</param>
/// <param name="Index">The line's position in its block.</param>
internal sealed record FoundLine(
    long Timestamp, LabelSet Stream, string Text, LineLevel Level, LineOrigin Origin, int Index)
{
    /// <summary>The line's structured metadata, and the labels that stages have extracted.</summary>
    public IReadOnlyList<Label> Fields { get; init; } = [];

    /// <summary>The number of bytes that were cut off the line's text.</summary>
    public int CutBytes { get; init; }
}
