using System.Globalization;
using Weir.Protocol.Time;

namespace Weir.Node.Store.Search;

/// <summary>How far a search of the store has come, for the answer of one that runs out of time.</summary>
internal sealed class SearchProgress
{
    private long? _edge;
    private bool _isForward;

    /// <summary>All lines that are nearer than this range have been read.</summary>
    public void Reach(long oldest, long newest, bool isForward)
    {
        _isForward = isForward;
        _edge = isForward ? oldest : newest;
    }

    /// <returns>Such as "after 2026-01-31 08:00:00 UTC"; null if nothing was read.</returns>
    public string? DescribeCovered()
    {
        if (_edge is null) return null;
        // Times are printed in whole seconds, which must not claim too much.
        return _isForward ? $"before {Format(_edge.Value)}"
            : $"after {Format(_edge.Value + UnixNanoseconds.PerSecond - 1)}";
    }

    public static string Format(long nanoseconds) =>
        UnixNanoseconds.ToTime(nanoseconds).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}

/// <summary>Ends a query that has read everything except some damaged lines.</summary>
internal sealed class StoreDamageException(string message) : IOException(message);
