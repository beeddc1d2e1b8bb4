using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Creates the acknowledgements from which the ledger counts the outcomes of finished fragments.</summary>
internal static class Acknowledgements
{
    /// <param name="letters">The dead letters. The entries of each letter are deducted from a fragment that has the
    /// same ledger account (<see cref="Fragment.Account"/>).</param>
    /// <param name="outcomeOf">Returns the ledger outcome of a fragment that was not sent. See
    /// <see cref="ILaneQueue.Acknowledge"/>.</param>
    /// <returns>One acknowledgement for each fragment, in the same order.</returns>
    public static List<Acknowledgement> Create(
        string endpoint, List<Fragment> fragments, IReadOnlyList<DeadLetter> letters,
        Func<Fragment, string?>? outcomeOf, IReadOnlyList<UnverifiedLines>? unverified)
    {
        var all = fragments.ConvertAll(fragment => new Acknowledgement(fragment.Id, endpoint)
        {
            Outcome = outcomeOf?.Invoke(fragment),
        });
        foreach (var letter in letters)
        {
            for (var i = 0; i < fragments.Count; i++)
            {
                if (fragments[i].Account != letter.Account || all[i].Outcome is not null) continue;
                all[i] = Deduct(all[i], letter.Facts);
                break;
            }
        }

        foreach (var (account, lines) in unverified ?? [])
        {
            var i = fragments.FindIndex(fragment => fragment.Account == account);
            if (i >= 0) all[i] = all[i] with { Unverified = all[i].Unverified + lines };
        }

        return all;
    }

    /// <param name="kept">Entries that stay in the spool, as a dead letter or set aside.</param>
    public static Acknowledgement Deduct(in Acknowledgement done, in FragmentFacts kept) => done with
    {
        Refused = done.Refused + kept.Entries, RefusedBytes = done.RefusedBytes + kept.LineBytes,
    };
}
