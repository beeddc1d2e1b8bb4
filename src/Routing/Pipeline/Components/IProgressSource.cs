using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Pipeline.Components;

/// <summary>A source whose progress can be polled. The graph polls it every <see cref="ReadLag.ReviewEvery"/>, so that
/// it also detects a reader that hangs.</summary>
internal interface IProgressSource
{
    /// <summary>Returns the current progress. May be called from any thread. It never waits for a reader, and makes no
    /// system call for an idle one.</summary>
    SourceProgress ReadProgress();
}

/// <param name="Unread">One element for each reader that has unread data.</param>
/// <param name="LastContact">The last read or response that succeeded; null if there was none.</param>
internal sealed record SourceProgress(IReadOnlyList<UnreadData> Unread, DateTimeOffset? LastContact)
{
    public static readonly SourceProgress None = new([], null);

    /// <summary>Faults that arise or end as time passes, such as a request that hangs.</summary>
    public IReadOnlyList<Fault> Faults { get; init; } = [];
}

internal enum UnreadUnit : byte
{
    Bytes,

    /// <summary>Messages, offsets or requests.</summary>
    Entries,

    /// <summary>For sources that know only the timestamps of their data.</summary>
    Milliseconds,
}

/// <summary>The data that one reader knows of and has not passed on yet.</summary>
/// <param name="Subject">The path, container, partition or address. Unique within the source.</param>
/// <param name="Position">How much data the reader has passed on. If this decreases, the measurement of lag starts
/// again.</param>
/// <param name="Amount">The amount of unread data. The known data ends at <paramref name="Position"/> plus this
/// amount.</param>
internal sealed record UnreadData(string Subject, long Position, long Amount, UnreadUnit Unit);
