using System.Globalization;
using Weir.Protocol.Time;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Tracks how far a search of the store has progressed, for the response of a search that times out.</summary>
internal sealed class SearchProgress
{
    private long? _edge;
    private bool _isForward;

    /// <summary>Records that the search has read everything up to this time range, in its direction.</summary>
    public void Reach(long oldest, long newest, bool isForward)
    {
        _isForward = isForward;
        _edge = isForward ? oldest : newest;
    }

    /// <returns>Such as "after 2026-01-31 08:00:00 UTC"; null if nothing was read.</returns>
    public string? DescribeCovered()
    {
        if (_edge is null) return null;
        // Times are printed in whole seconds, so they are rounded to claim no more than was read.
        return _isForward ? $"before {Format(_edge.Value)}"
            : $"after {Format(_edge.Value + UnixNanoseconds.PerSecond - 1)}";
    }

    public static string Format(long nanoseconds) =>
        UnixNanoseconds.ToTime(nanoseconds).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}

/// <summary>Thrown at the end of a query if some lines could not be read because they are damaged. The query has read
/// all other lines.</summary>
internal sealed class StoreDamageException(string message) : IOException(message);
