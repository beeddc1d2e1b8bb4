using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Counts and hashes the lines that an endpoint returns for one stream and hour, separately for each range
/// that can be compared with the sent lines. Lines are added in the order of their timestamps, and are not kept.
/// Immutable.</summary>
internal readonly record struct StoredHour(SentHour Sent)
{
    public LineSum All { get; private init; }

    /// <summary>The count and timestamp hash of the endpoint's first lines, up to the number of lines that were
    /// sent.</summary>
    public LineSum First { get; private init; }

    /// <summary>The count and timestamp hash of the lines up to <see cref="SentHour.Newest"/>.</summary>
    public LineSum Window { get; private init; }

    /// <summary>The count and timestamp hash of the lines up to <see cref="SentHour.HeadEnd"/>.</summary>
    public LineSum Head { get; private init; }

    /// <summary>Whether the endpoint has a line with the timestamp <see cref="SentHour.NewestKnown"/>.</summary>
    public bool HasNewest { get; private init; }

    /// <summary>The number of returned lines that belong to streams with additional labels.</summary>
    public long Others { get; private init; }

    /// <summary>Some lines were only counted, so their timestamps are unknown.</summary>
    public bool IsCountOnly { get; private init; }

    /// <summary>The end of the second that contains the last line of <see cref="First"/>, in Unix nanoseconds. It is
    /// the end of the hour while fewer lines have been added than were sent.</summary>
    public long ShownUntil { get; private init; } = Sent.End;

    /// <summary>The result that a count query up to <see cref="ShownUntil"/> should have if no line is
    /// duplicated.</summary>
    public long Shown { get; private init; }

    /// <summary>Like <see cref="Shown"/>, but for all lines that were added.</summary>
    public long ShownInAll { get; private init; }

    /// <summary>Records the endpoint's count of the lines up to <see cref="SentHour.HeadEnd"/>, when these lines are
    /// not read.</summary>
    public StoredHour AddHeadCount(long lines)
    {
        var head = Sent.Head!.Value with { Lines = lines };
        return this with
        {
            IsCountOnly = true, Head = head, All = head, First = head, Window = head, Shown = lines, ShownInAll = lines,
        };
    }

    /// <param name="isOwn">Whether the line's stream has no additional labels.</param>
    /// <param name="isCurrent">Whether the line is stored under the current tenant, which is the only tenant that count
    /// queries cover.</param>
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

    /// <summary>Whether lines from this timestamp on are too new to affect the comparison, so that reading can
    /// stop.</summary>
    public bool IsComplete(long timestamp) => timestamp > ShownUntil && (timestamp > Sent.Newest || First == Sent.All);
}
