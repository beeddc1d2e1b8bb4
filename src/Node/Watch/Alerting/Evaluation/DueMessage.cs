using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>The part of a notification that concerns one alert key. The records are the live ones, not copies, so only
/// <see cref="NotificationSchedule"/> may read them.</summary>
/// <param name="Head">The alert that the receiver is notified of.</param>
/// <param name="IsFiring">True also for an alert that has ended, if its firing was never announced.</param>
/// <param name="Earlier">Older alerts with the same key as <paramref name="Head"/>. They need no notification of their
/// own after this message.</param>
internal sealed record SeriesUpdate(AlertRecord Head, bool IsFiring, List<AlertRecord> Earlier)
{
    /// <summary>The copies that are sent, beginning with the copy of the head.</summary>
    public List<AlertRecord> Shown { get; } = [];
}

/// <summary>A message for one receiver, with the alerts of one name and tenant. New alerts come first.</summary>
/// <param name="Key">Identifies the receiver, the alert name and the tenant.</param>
/// <param name="IsFiring">An alert of that name and tenant is firing, even if it is not in this message.</param>
/// <param name="HasNewFiring">The message counts against the limit on new firings that are sent without delay.</param>
internal sealed record DueMessage(
    string Key, IReadOnlyList<SeriesUpdate> Updates, bool IsFiring, bool HasNewFiring, long Now)
{
    /// <summary>False if the message was split, and another part follows this one.</summary>
    public bool IsLast { get; init; } = true;

    public bool IsPart { get; init; }

    public List<AlertRecord> Alerts => [.. Updates.SelectMany(update => update.Shown)];

    public int Bytes => Updates.Sum(update => update.Shown.Sum(alert => alert.CalculateSize()));

    /// <summary>Splits the message into halves. It must have at least two updates.</summary>
    public (DueMessage First, DueMessage Second) Split() => (
        this with { Updates = [.. Updates.Take(Updates.Count / 2)], IsPart = true, IsLast = false },
        this with { Updates = [.. Updates.Skip(Updates.Count / 2)], IsPart = true });
}
