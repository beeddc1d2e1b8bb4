using System.Globalization;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Retries;

/// <summary>The state of a <see cref="LetterGroup"/> whose letters need no operator.</summary>
/// <param name="NextAt">The time of the next attempt; null if the letters wait for an event.</param>
/// <param name="IsSending">Whether the cause has passed, and the letters are being sent.</param>
internal sealed record GroupStatus(GroupKey Key, int Letters, long Entries, DateTimeOffset? NextAt, bool IsSending)
{
    /// <returns>Null if the letters need an operator after all, or are copies that nothing waits for.</returns>
    public static GroupStatus? Create(LetterGroup group)
    {
        var step = group.Key.Step;
        var isKeptCopy = step == LetterStep.AwaitReceiver && !group.IsOpen;
        if (group.Count == 0 || group.Targets.Length == 0 || group.IsUnanswered || isKeptCopy) return null;
        var hasTime = step is LetterStep.Send or LetterStep.Probe or LetterStep.LookUp;
        return new GroupStatus(group.Key, group.Count, group.Entries, hasTime ? group.DueAt : null, group.IsOpen);
    }

    /// <summary>Creates one warning for each destination and cause, with the earliest next attempt.</summary>
    public static IEnumerable<Fault> ListFaults(IEnumerable<GroupStatus> groups) =>
        from status in groups
        group status by (status.Key.Lane.Destination, status.Key.Cause) into alike
        select alike.Key.Cause.AddTo(RejectionFaults.Retrying.Create(alike.Key.Destination))
            .With("count", alike.Sum(status => status.Entries))
            .With("next", alike.MinBy(status => status.NextAt)!.Describe());

    /// <summary>Says when the letters are tried.</summary>
    public string Describe() => Describe(NextAt);

    public string Describe(DateTimeOffset? nextAt)
    {
        var time = nextAt?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return Key.Step switch
        {
            _ when IsSending => "Weir is sending them again",
            LetterStep.Probe => $"Weir tries one of their streams at {time}, and sends the others after a success",
            LetterStep.LookUp => $"Weir looks them up at {time}",
            LetterStep.AwaitSuccess => "Weir sends them again after the endpoint's next success",
            LetterStep.AwaitPlace => "Weir sends them again when a place is free",
            _ => $"Weir sends them again at {time}",
        };
    }
}
