using Weir.Protocol.Cluster;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>What a message says about one series. Only the schedule reads the records, which are not copies.</summary>
/// <param name="Head">The alert that the receiver is to know.</param>
/// <param name="IsFiring">True also for an alert that has ended, if its firing was never announced.</param>
/// <param name="Earlier">Its predecessors, which the message settles.</param>
internal sealed record SeriesUpdate(AlertRecord Head, bool IsFiring, List<AlertRecord> Earlier)
{
    /// <summary>The copies that are sent, the head's first.</summary>
    public List<AlertRecord> Shown { get; } = [];
}

/// <summary>A message for one receiver, with the alerts of one name and tenant, the news first.</summary>
/// <param name="Key">Of the receiver, the name and the tenant.</param>
/// <param name="IsFiring">An alert of that name and tenant fires, even if the message lacks it.</param>
/// <param name="HasNewFiring">It counts against the firings that are sent at once.</param>
internal sealed record DueMessage(
    string Key, IReadOnlyList<SeriesUpdate> Updates, bool IsFiring, bool HasNewFiring, long Now)
{
    /// <summary>False for a part that another one follows.</summary>
    public bool IsLast { get; init; } = true;

    public bool IsPart { get; init; }

    public List<AlertRecord> Alerts => [.. Updates.SelectMany(update => update.Shown)];

    public int Bytes => Updates.Sum(update => update.Shown.Sum(alert => alert.CalculateSize()));

    /// <summary>Needs two updates or more.</summary>
    public (DueMessage First, DueMessage Second) Split() => (
        this with { Updates = [.. Updates.Take(Updates.Count / 2)], IsPart = true, IsLast = false },
        this with { Updates = [.. Updates.Skip(Updates.Count / 2)], IsPart = true });
}
