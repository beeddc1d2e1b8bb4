using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Store.Search;

/// <summary>What became of a line. When it is found in several places, the last of these counts.</summary>
internal enum LineState : byte { Delivered, Waiting, Refused }

/// <summary>Where lines were found.</summary>
/// <param name="Tenant">"" for none.</param>
/// <param name="Block">Grows with the order of arrival. It orders the lines of one instant.</param>
internal readonly record struct LineOrigin(string Tenant, long Block, LineState State = LineState.Delivered)
{
    /// <summary>Its id; "" on the node itself.</summary>
    public string Node { get; init; } = "";

    /// <summary>The node may have the line from another one.</summary>
    public bool IsSecondHand { get; init; }
}

/// <summary>A line that a search has found.</summary>
/// <param name="Stream">With its <see cref="ServiceName"/>.</param>
/// <param name="Index">Its place in its block.</param>
internal sealed record FoundLine(
    long Timestamp, LabelSet Stream, string Text, LineLevel Level, LineOrigin Origin, int Index)
{
    /// <summary>Its structured metadata, and what stages have extracted.</summary>
    public IReadOnlyList<Label> Fields { get; init; } = [];

    /// <summary>Bytes that are cut off its text.</summary>
    public int CutBytes { get; init; }
}
