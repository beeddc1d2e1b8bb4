using Weir.Protocol.Time;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

internal enum LetterLookup : byte
{
    /// <summary>The endpoint could not be queried.</summary>
    Unanswered,

    /// <summary>Some lines were not found.</summary>
    Answered,

    /// <summary>The endpoint has all lines, so the letter is gone.</summary>
    Emptied,
}

/// <summary>Queries Loki for the lines of dead letters that it may have stored. Lines that are found count as
/// delivered, and lines that are certainly absent get a next step.</summary>
internal sealed class LetterLookups(ISpool spool, LaneSet lanes, DeliveryContext context)
{
    /// <summary>The most compressed bytes of one lookup, so that it fits into a message to a writer.</summary>
    private const int LookupBytesMax = 60 * 1024;

    /// <summary>False before an operator's resend, which sends all lines that were not found.</summary>
    public bool SplitsLetters { get; init; } = true;

    /// <param name="target">The lane whose endpoint is asked.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask<LetterLookup> LookUpAsync(StoredDeadLetter stored, LaneKey target, CancellationToken cancel)
    {
        var letter = stored.Letter;
        var entries = LetterLines.Decode(letter, context.Encoders);
        var missing = entries is null ? null : await FindMissingAsync(target, entries, entries.All, cancel);
        if (entries is null || missing is null) return LetterLookup.Unanswered;

        var now = context.Time.GetUtcNow();
        var rest = !SplitsLetters ? LetterLines.Cut(letter, entries, missing)
            : letter.State == LetterState.Copy ? JudgeCopy(letter, entries, missing, now)
            : Judge(letter, entries, missing, now);
        if (rest is [var only] && only == letter) return LetterLookup.Answered;

        var transaction = new SpoolTransaction { Revised = [new RevisedLetter(stored, LetterExit.Found, rest)] };
        await context.Committer.RunBetweenCommitsAsync(
            () => spool.CommitAsync(transaction, CancellationToken.None), cancel);
        if (letter.State != LetterState.Copy)
            lanes.NoteResent(new RefusedLetter(letter.Lane, entries.Count - missing.Length, letter.At));
        return missing.Length == 0 ? LetterLookup.Emptied : LetterLookup.Answered;
    }

    /// <summary>Divides the lines that a query has not found. Only those that the ingesters would have returned are
    /// certainly absent, because Loki's settings can hide older lines for any length of time.</summary>
    /// <returns>The letter of the lines that stay unconfirmed, and then that of the absent lines.</returns>
    private static DeadLetter[] Judge(DeadLetter letter, PushEntries entries, int[] missing, DateTimeOffset now)
    {
        var visibleFrom = UnixNanoseconds.Of(now - LokiVisibility.IngesterWindow);
        var (absent, hidden) = entries.Separate(missing, entry => entry.Timestamp >= visibleFrom);
        var isLast = now - letter.At >= LokiVisibility.FlushedWithin;
        var unconfirmed = isLast ? letter with { State = LetterState.Shelved } : letter;

        // A query finds neither the stored pieces of a split line, nor a line that is too large for a writer's lookup.
        var isInDoubt = letter.Reason == DropReason.PartlyStored
            || Array.Exists(absent, place => entries[place].LineBytes > LookupBytesMax);
        var retried = LetterRules.AsAbsent(letter) with { IsInDoubt = isInDoubt };
        return [.. LetterLines.Cut(unconfirmed, entries, hidden), .. LetterLines.Cut(retried, entries, absent)];
    }

    /// <summary>Ends the doubt about a copy if a query would have shown its lines, so that they may go to a time
    /// shard.</summary>
    private static DeadLetter[] JudgeCopy(DeadLetter copy, PushEntries entries, int[] missing, DateTimeOffset now)
    {
        var isInDoubt = LokiVisibility.MayBeHidden(copy.Facts.TimestampMin, sentAt: copy.At, now);
        return LetterLines.Cut(copy with { IsInDoubt = isInDoubt }, entries, missing);
    }

    private async ValueTask<int[]?> FindMissingAsync(
        LaneKey lane, PushEntries entries, int[] part, CancellationToken cancel)
    {
        var lines = entries.Cut(part);
        if (lines.Body.Length > LookupBytesMax && part.Length > 1)
        {
            var half = part.Length / 2;
            var first = await FindMissingAsync(lane, entries, part[..half], cancel);
            var second = first is null ? null : await FindMissingAsync(lane, entries, part[half..], cancel);
            return second is null ? null : [.. first!, .. second];
        }

        var present = (await lanes.FindPresentAsync(lane, lines, cancel))?.ToHashSet();
        return present is null ? null : [.. part.Where((_, index) => !present.Contains(index))];
    }
}
