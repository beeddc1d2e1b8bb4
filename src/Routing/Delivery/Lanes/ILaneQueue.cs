using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The backlog of one node's lane.</summary>
/// <param name="Source">Tells the lanes of all hosts apart.</param>
/// <param name="Bytes">Compressed.</param>
internal sealed record SourceBacklog(string Source, long Bytes, TimeSpan Age)
{
    /// <summary>All that has entered the lane since it was opened; null if the node does not count it.</summary>
    public long? AddedBytes { get; init; }

    /// <summary>It is in the spool of the node that pushes it.</summary>
    public bool IsLocal { get; init; }

    /// <summary>From its first to its last fragment, less the time in which the node was stopped.</summary>
    public TimeSpan InputTime { get; init; } = Age;
}

/// <summary>The queue of one endpoint and tenant, as its writer sees it. It is filled from the spool of this node or
/// from a shard of the cluster.</summary>
/// <remarks>It has one writer. Each fragment that is taken is acknowledged or given back exactly once.</remarks>
internal interface ILaneQueue
{
    LaneKey Key { get; }

    bool IsEmpty { get; }

    /// <summary>Entries that the endpoint refused, counted over all writers of the lane.</summary>
    LaneRefusals Refusals { get; }

    /// <inheritdoc cref="SourceBacklog.AddedBytes"/>
    long? AddedBytes => null;

    /// <inheritdoc cref="SourceBacklog.InputTime"/>
    TimeSpan? InputTime => null;

    /// <summary>How many more streams of the taken fragments can be set aside.</summary>
    int SetAsideRoom => 0;

    /// <summary>The progress of the taken fragments outlives their runner, so a stop need not wait for their push.
    /// </summary>
    bool KeepsProgress => false;

    /// <summary>Waits for fragments, then takes as many as the limit allows.</summary>
    /// <param name="taken">Empty; takes them.</param>
    /// <returns>Whether an earlier push with these fragments may have reached the endpoint. It is so for all of them
    /// or for none.</returns>
    ValueTask<bool> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel);

    /// <summary>Removes fragments that were delivered or became <paramref name="letters"/>. The letters are stored
    /// first. Never waits.</summary>
    /// <param name="outcomeOf">For the ledger: what happened to a fragment that was not sent. Null when it was sent or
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

    /// <summary>Fragments count as begun when they are taken. This says that those after an id are not begun after
    /// all, or that those up to it are by now.</summary>
    void NoteBegun(long to)
    {
    }

    /// <summary>Finds a witness to test whether the endpoint accepts other streams: the oldest waiting entry of a
    /// stream that the taken fragments lack. The entry also stays in the queue.</summary>
    ValueTask<Fragment?> FindWitnessAsync(CancellationToken cancel) => default;

    /// <summary>Sets streams aside and takes all taken fragments back. They come again without these streams, in
    /// doubt.</summary>
    bool TrySetAside(IReadOnlyCollection<string> streams) => false;

    /// <summary>Called after a 500. If the taken fragments are a set-aside stream of a host, it takes them back,
    /// because the host schedules their retries.</summary>
    bool TryReturnSetAside() => false;

    /// <summary>Gives back fragments that were taken and not acknowledged, because the writer stops or starts
    /// again.</summary>
    void Rewind(List<Fragment> fragments);

    /// <summary>Frees the memory of waiting fragments for other lanes. Call it when the endpoint accepts nothing for a
    /// while.</summary>
    void Release();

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
