using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What to do with the copies of one URL. Messages between nodes carry the numeric values.</summary>
internal enum CopyVerdict
{
    Keep = 0,

    /// <summary>An operator has confirmed that the URL stores the lines.</summary>
    Free = 1,

    /// <summary>The endpoint has another URL now, which is a receiver.</summary>
    Send = 2,
}

/// <summary>Creates the copies of lines that went to a URL which accepts any request. Their detail is
/// <see cref="UnverifiedLines.AcceptedBy"/>.</summary>
internal static class LetterCopies
{
    public const string Reason = "unverified";

    /// <returns>The letters of a push, followed by the copies of its fragments.</returns>
    public static IReadOnlyList<DeadLetter> AddTo(
        IReadOnlyList<DeadLetter> letters, LaneKey lane, List<Fragment> fragments,
        IReadOnlyList<UnverifiedLines>? unverified, TimeProvider time)
    {
        if (unverified is null || unverified.Count == 0 || unverified[0].AcceptedBy.Length == 0) return letters;

        var all = letters.ToList();
        foreach (var account in fragments.GroupBy(fragment => fragment.Account))
        {
            // A URL that has rejected some of the lines does not accept anything.
            var accepted = unverified.Where(lines => lines.Account == account.Key).Sum(lines => lines.Lines);
            if (accepted != account.Sum(fragment => fragment.Facts.Entries)) continue;
            all.AddRange(account.Select(fragment => new DeadLetter(
                lane, fragment.Facts, fragment.Body.ToArray(), Reason, StatusCode: 0, unverified[0].AcceptedBy,
                time.GetUtcNow())
            {
                Account = account.Key, State = LetterState.Copy, IsInDoubt = true,
            }));
        }

        return all;
    }
}
