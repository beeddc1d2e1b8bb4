using Weir.Protocol.Time;

namespace Weir.Routing.Foundation.Ports;

/// <summary>Tells when a query to a Loki with default settings can miss a stored entry. Queries ask the ingesters only
/// for recent timestamps, so an older entry is invisible until its chunk is flushed and indexed.</summary>
/// <remarks>An entry that a query returns is stored, whatever this rule says.</remarks>
internal static class LokiVisibility
{
    /// <summary>The age up to which a query is sure to ask Loki's ingesters for an entry. It is just below the shorter
    /// of Loki's two limits: <c>query_ingesters_within</c> is three hours, but a single binary uses 2 h 41 min instead
    /// (<c>shipperMinIngesterQueryStoreDuration</c>).</summary>
    public static readonly TimeSpan IngesterWindow = TimeSpan.FromMinutes(160);

    /// <summary>A chunk is flushed when it spans two hours or has been idle for 30 minutes, and its index needs about
    /// half an hour to reach the queriers.</summary>
    public static readonly TimeSpan FlushedWithin = TimeSpan.FromHours(3);

    /// <summary>An entry that is sent within this time of its timestamp is always visible to queries, because Loki
    /// flushes it before it leaves <see cref="IngesterWindow"/>.</summary>
    public static readonly TimeSpan CurrentWithin = TimeSpan.FromMinutes(5);

    /// <summary>Whether the entry's absence from a query at <paramref name="now"/> proves nothing.</summary>
    /// <param name="timestamp">The entry's timestamp, in Unix nanoseconds. For several entries, pass the
    /// oldest.</param>
    /// <param name="sentAt">The last attempt that may have stored it. If that is unknown, pass a later time.</param>
    public static bool MayBeHidden(long timestamp, DateTimeOffset sentAt, DateTimeOffset now) =>
        timestamp < UnixNanoseconds.Of(now - IngesterWindow) && now < GetVisibleAt(timestamp, sentAt);

    /// <summary>The time from which every query shows the entry if Loki has stored it. Before that, a late entry can
    /// be visible at first and then disappear.</summary>
    /// <inheritdoc cref="MayBeHidden"/>
    public static DateTimeOffset GetVisibleAt(long timestamp, DateTimeOffset sentAt) =>
        IsCurrent(timestamp, sentAt) ? sentAt : sentAt + FlushedWithin;

    /// <summary>Whether the entry was sent so soon after its timestamp that it is never hidden.</summary>
    /// <inheritdoc cref="MayBeHidden"/>
    public static bool IsCurrent(long timestamp, DateTimeOffset sentAt) =>
        timestamp >= UnixNanoseconds.Of(sentAt - CurrentWithin);
}
