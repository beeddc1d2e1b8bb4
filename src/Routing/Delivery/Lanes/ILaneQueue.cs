using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The backlog of one node's lane.</summary>
/// <param name="Source">An id that is unique among the lanes of all hosts.</param>
/// <param name="Bytes">The compressed size of the backlog.</param>
internal sealed record SourceBacklog(string Source, long Bytes, TimeSpan Age)
{
    /// <summary>The bytes that have entered the lane since it was opened; null if the node does not count
    /// them.</summary>
    public long? AddedBytes { get; init; }

    /// <summary>Whether the backlog is in the spool of the node that pushes it.</summary>
    public bool IsLocal { get; init; }

    /// <summary>The time from the backlog's first fragment to its last, without the node's downtime.</summary>
    public TimeSpan InputTime { get; init; } = Age;
}

internal enum SendHistory
{
    Unsent,

    /// <summary>An earlier push of the fragments may have reached the endpoint.</summary>
    InDoubt,
}

/// <summary>The queue of one endpoint and tenant, as its writer sees it. It is filled from the spool of this node or
/// from a shard of the cluster.</summary>
/// <remarks>A queue has one writer. Each fragment that is taken is acknowledged or given back exactly once.</remarks>
internal interface ILaneQueue
{
    LaneKey Key { get; }

    bool IsEmpty { get; }

    /// <summary>The entries that the endpoint has rejected, counted over all writers of the lane.</summary>
    LaneRefusals Refusals { get; }

    /// <inheritdoc cref="SourceBacklog.AddedBytes"/>
    long? AddedBytes => null;

    /// <inheritdoc cref="SourceBacklog.InputTime"/>
    TimeSpan? InputTime => null;

    /// <summary>How many more streams can be set aside. A stream for which the endpoint keeps returning 500 is set
    /// aside in a queue of its own, so that it does not block the lane.</summary>
    int SetAsideRoom => 0;

    /// <summary>Whether the progress of the taken fragments outlives their runner, so that a stop need not wait for
    /// their push.</summary>
    bool KeepsProgress => false;

    /// <summary>Waits for fragments, then takes as many as the limit allows.</summary>
    /// <param name="taken">An empty list that receives the fragments.</param>
    /// <returns>The history that all taken fragments share.</returns>
    ValueTask<SendHistory> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel);

    /// <summary>Removes fragments that were delivered or became <paramref name="letters"/>. The letters are stored
    /// first. Never waits.</summary>
    /// <param name="outcomeOf">Returns the ledger outcome of a fragment that was not sent, or null if it was sent or
    /// became a dead letter.</param>
    void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null,
        IReadOnlyList<UnverifiedLines>? unverified = null);

    /// <param name="taken">The fragments of the current push; at least one.</param>
    SendOrder GetOrder(IReadOnlyList<Fragment> taken) => SendOrder.Followed;

    /// <returns>Null unless an earlier push of this taken fragment has left its progress.</returns>
    FragmentProgress? GetProgress(Fragment fragment) => null;

    /// <summary>Keeps the progress of an unfinished push for the next one. Never waits.</summary>
    void NoteProgress(IReadOnlyDictionary<Fragment, FragmentProgress> progress)
    {
    }

    /// <summary>Returns when the noted progress would survive a kill.</summary>
    ValueTask FlushProgressAsync(CancellationToken cancel) => default;

    /// <summary>Sets the highest fragment id whose push may have begun. Taken fragments count as begun by default, so
    /// use this to lower or restore the mark.</summary>
    void NoteBegun(long to)
    {
    }

    /// <summary>Finds a witness to test whether the endpoint accepts other streams: the oldest waiting entry of a
    /// stream that the taken fragments lack. The entry also stays in the queue.</summary>
    ValueTask<Fragment?> FindWitnessAsync(CancellationToken cancel) => default;

    /// <summary>Moves streams for which the endpoint keeps returning 500 to queues of their own, and returns all taken
    /// fragments to this queue. The fragments are later taken again without these streams, and in doubt.</summary>
    bool TrySetAside(IReadOnlyCollection<string> streams) => false;

    /// <summary>Called after a 500. If the taken fragments belong to a set-aside stream of a host, returns them to the
    /// host, which schedules their retries.</summary>
    bool TryReturnSetAside() => false;

    /// <summary>Gives back fragments that were taken and not acknowledged, because the writer stops or starts
    /// again.</summary>
    void Rewind(List<Fragment> fragments);

    /// <summary>Frees the memory of waiting fragments for other lanes. Call it when the endpoint accepts nothing for a
    /// while.</summary>
    void Unload();

    (long Fragments, long Bytes, TimeSpan OldestAge) Backlog();

    /// <summary>The backlogs that the taken fragments come from.</summary>
    IReadOnlyList<SourceBacklog> ListBacklogs()
    {
        var (_, bytes, age) = Backlog();
        var added = AddedBytes;
        var backlog = new SourceBacklog($"{Key}", bytes, age)
        {
            AddedBytes = added, IsLocal = added is not null, InputTime = InputTime ?? age,
        };
        return [backlog];
    }
}
