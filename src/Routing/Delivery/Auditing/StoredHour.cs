using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Sums the lines that an endpoint shows of a stream and hour, over each window that can be compared with
/// what was sent. Lines are added in the order of their timestamps, and are not kept.</summary>
internal sealed class StoredHour(SentHour sent)
{
    public LineSum All { get; private set; }

    /// <summary>The first lines, as many as were sent.</summary>
    public LineSum First { get; private set; }

    /// <summary>Up to <see cref="SentHour.Newest"/>.</summary>
    public LineSum Window { get; private set; }

    /// <summary>Up to <see cref="SentHour.HeadEnd"/>.</summary>
    public LineSum Head { get; private set; }

    /// <summary>One of the newest lines has the timestamp with which it was sent.</summary>
    public bool HasNewest { get; private set; }

    /// <summary>Lines of streams that have further labels.</summary>
    public long Others { get; private set; }

    /// <summary>Some lines were only counted, so their timestamps are unknown.</summary>
    public bool IsCountOnly { get; private set; }

    /// <summary>The end of the second that completes <see cref="First"/>, or else of the hour.</summary>
    public long ShownUntil { get; private set; } = sent.End;

    /// <summary>What a count up to <see cref="ShownUntil"/> gives if no line is duplicated.</summary>
    public long Shown { get; private set; }

    /// <summary>The same for all lines that were added.</summary>
    public long ShownInAll { get; private set; }

    /// <summary>Takes the count of the head in place of its lines.</summary>
    public void AddHeadCount(long lines)
    {
        IsCountOnly = true;
        Head = sent.Head!.Value with { Lines = lines };
        All = Head;
        First = Head;
        Window = Head;
        Shown = lines;
        ShownInAll = lines;
    }

    /// <param name="isOwn">Its stream has no further labels.</param>
    /// <param name="isCurrent">It is stored under the current tenant, which is the one that is counted.</param>
    public void Add(long timestamp, bool isOwn, bool isCurrent)
    {
        if (isCurrent) ShownInAll++;
        if (isCurrent && timestamp <= ShownUntil) Shown++;
        if (!isOwn)
        {
            Others++;
            return;
        }

        All = All.Add(1, StreamCount.HashOf(timestamp));
        HasNewest |= timestamp == sent.NewestKnown;
        if (timestamp <= sent.HeadEnd) Head = All;
        if (timestamp <= sent.Newest) Window = All;
        if (All.Lines <= sent.All.Lines) First = All;
        if (All.Lines == sent.All.Lines)
            ShownUntil = ((timestamp - 1) / UnixNanoseconds.PerSecond + 1) * UnixNanoseconds.PerSecond;
    }

    /// <summary>Whether lines from this timestamp on lie beyond every window.</summary>
    public bool IsComplete(long timestamp) => timestamp > ShownUntil && (timestamp > sent.Newest || First == sent.All);
}
