using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Sums the lines that an endpoint shows of a stream and hour, over each window that can be compared with
/// what was sent. Lines are added in the order of their timestamps, and are not kept. Immutable.</summary>
internal readonly record struct StoredHour(SentHour Sent)
{
    public LineSum All { get; private init; }

    /// <summary>The first lines, as many as were sent.</summary>
    public LineSum First { get; private init; }

    /// <summary>Up to <see cref="SentHour.Newest"/>.</summary>
    public LineSum Window { get; private init; }

    /// <summary>Up to <see cref="SentHour.HeadEnd"/>.</summary>
    public LineSum Head { get; private init; }

    /// <summary>One of the newest lines has the timestamp with which it was sent.</summary>
    public bool HasNewest { get; private init; }

    /// <summary>Lines of streams that have further labels.</summary>
    public long Others { get; private init; }

    /// <summary>Some lines were only counted, so their timestamps are unknown.</summary>
    public bool IsCountOnly { get; private init; }

    /// <summary>The end of the second that completes <see cref="First"/>, or else of the hour.</summary>
    public long ShownUntil { get; private init; } = Sent.End;

    /// <summary>What a count up to <see cref="ShownUntil"/> gives if no line is duplicated.</summary>
    public long Shown { get; private init; }

    /// <summary>The same for all lines that were added.</summary>
    public long ShownInAll { get; private init; }

    /// <summary>Takes the count of the head in place of its lines.</summary>
    public StoredHour AddHeadCount(long lines)
    {
        var head = Sent.Head!.Value with { Lines = lines };
        return this with
        {
            IsCountOnly = true, Head = head, All = head, First = head, Window = head, Shown = lines, ShownInAll = lines,
        };
    }

    /// <param name="isOwn">Its stream has no further labels.</param>
    /// <param name="isCurrent">It is stored under the current tenant, which is the one that is counted.</param>
    public StoredHour Add(long timestamp, bool isOwn, bool isCurrent)
    {
        var shown = this with
        {
            ShownInAll = isCurrent ? ShownInAll + 1 : ShownInAll,
            Shown = isCurrent && timestamp <= ShownUntil ? Shown + 1 : Shown,
        };
        if (!isOwn) return shown with { Others = Others + 1 };

        var all = All.Add(1, StreamCount.HashOf(timestamp));
        var endOfSecond = ((timestamp - 1) / UnixNanoseconds.PerSecond + 1) * UnixNanoseconds.PerSecond;
        return shown with
        {
            All = all,
            HasNewest = HasNewest || timestamp == Sent.NewestKnown,
            Head = timestamp <= Sent.HeadEnd ? all : Head,
            Window = timestamp <= Sent.Newest ? all : Window,
            First = all.Lines <= Sent.All.Lines ? all : First,
            ShownUntil = all.Lines == Sent.All.Lines ? endOfSecond : ShownUntil,
        };
    }

    /// <summary>Whether lines from this timestamp on lie beyond every window.</summary>
    public bool IsComplete(long timestamp) => timestamp > ShownUntil && (timestamp > Sent.Newest || First == Sent.All);
}
