using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>What a summary keeps of the errors of one stream, pod and kind. Compared by reference.</summary>
internal sealed class SummarizedKind
{
    /// <summary>The tenant; "" for none.</summary>
    public required string Tenant { get; init; }

    public required LabelSet Stream { get; init; }

    public required LineLevel Level { get; init; }

    public required ErrorIdentity Identity { get; init; }

    /// <summary>Metadata with only the pod, from which a query derives the service.</summary>
    public required byte[] Metadata { get; init; }

    /// <summary>The former kind of one of these errors. The title is also taken from one of them.</summary>
    public required ulong FormerKind { get; init; }

    public required string Title { get; init; }

    /// <summary>Derives the service from the stream and the pod. The service is never stored.</summary>
    public string GetService() => ServiceName.FindWorkload(Stream, Metadata) ?? ServiceName.OfErrors(Stream);
}

/// <summary>Several entries of one kind. Times are ns since the epoch.</summary>
/// <param name="WrittenAt">The latest result of <see cref="ErrorEntry.FindWrittenAt"/>.</param>
internal readonly record struct ErrorTotal(long Count, long First, long Last, long WrittenAt)
{
    public ErrorTotal Add(ErrorTotal other) => Count == 0 ? other : new(
        Count + other.Count, Math.Min(First, other.First), Math.Max(Last, other.Last),
        Math.Max(WrittenAt, other.WrittenAt));
}
