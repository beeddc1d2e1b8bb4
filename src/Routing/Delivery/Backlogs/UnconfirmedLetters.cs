using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Queries Loki for the lines of unconfirmed dead letters, once they can be visible there. Lines that are
/// found count as delivered. The others stay in the letter, because Loki's settings can hide stored lines for
/// longer.</summary>
internal sealed class UnconfirmedLetters(ISpool spool, Committer committer, LaneSet lanes, PushingContext context)
{
    /// <summary>The number of dead letters that are read at once, each with its body.</summary>
    private const int PageLetters = 8;

    /// <summary>The most compressed bytes of one lookup, so that it fits into a message to a writer.</summary>
    private const int LookupBytesMax = 60 * 1024;

    /// <summary>The time limit for the lookups before a resend, which has to answer its operator within a few
    /// seconds.</summary>
    private static readonly TimeSpan ResendTimeMax = TimeSpan.FromSeconds(3);

    // A letter is looked up again whenever its age has doubled, within these limits.
    private static readonly TimeSpan WaitMin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WaitMax = TimeSpan.FromHours(1);

    private readonly Signal _added = new();
    private Dictionary<long, DateTimeOffset> _dueAt = []; // When each letter is looked up next. Only the loop uses it.

    /// <summary>Schedules a lookup if Loki may have the letter's lines. Call it for each new dead letter, on any
    /// thread.</summary>
    public void Note(DeadLetter letter)
    {
        if (MayBeStored(letter)) _added.Set();
    }

    /// <summary>Looks up letters when they are due. Sleeps while no letter needs a lookup.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var wait = spool.Usage.DeadLetters > 0 ? WaitMin : Timeout.InfiniteTimeSpan;
        while (true)
        {
            if (await _added.WaitAsync(wait, context.Time, cancel)) await Task.Delay(WaitMin, context.Time, cancel);
            try
            {
                await ReviewAsync(cancel);
                var next = _dueAt.Values.DefaultIfEmpty(DateTimeOffset.MaxValue).Min();
                wait = next == DateTimeOffset.MaxValue
                    ? Timeout.InfiniteTimeSpan : Limit(next - context.Time.GetUtcNow());
            }
            catch (IOException)
            {
                wait = WaitMax; // the committer and the lanes report a failing disk
            }
        }
    }

    /// <summary>Removes the lines that Loki already has from letters that are about to be resent.</summary>
    /// <returns>The number of letters that became empty.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask<int> ConfirmAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        var emptied = 0;
        using var late = new CancellationTokenSource(ResendTimeMax, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            foreach (var id in ids.Distinct())
            {
                var found = await spool.ListDeadLettersAsync(id - 1, 1, either.Token);
                if (found is not [var stored] || stored.Id != id || !MayBeStored(stored.Letter)) continue;
                if (await LookUpAsync(stored, either.Token) == 0) emptied++;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The remaining letters are resent whole. The command has already warned of duplicates.
        }

        return emptied;
    }

    private static bool MayBeStored(DeadLetter letter) =>
        letter.Reason is DropReason.Unconfirmed or DropReason.PartlyStored
        && FragmentKinds.Of(letter.Lane.Destination) == FragmentKind.LokiPush;

    private static TimeSpan Limit(TimeSpan wait) => new(Math.Clamp(wait.Ticks, WaitMin.Ticks, WaitMax.Ticks));

    private async ValueTask ReviewAsync(CancellationToken cancel)
    {
        var dueAt = new Dictionary<long, DateTimeOffset>();
        var page = await spool.ListDeadLettersAsync(0, PageLetters, cancel);
        for (; page.Count > 0; page = await spool.ListDeadLettersAsync(page[^1].Id, PageLetters, cancel))
        {
            foreach (var stored in page.Where(stored => MayBeStored(stored.Letter)))
            {
                // Include the letter's time in the key, so that another letter with the same id has its own schedule.
                var key = stored.Id ^ (stored.Letter.At.ToUnixTimeMilliseconds() << 20);
                var now = context.Time.GetUtcNow();
                dueAt[key] = _dueAt.GetValueOrDefault(key);
                if (dueAt[key] > now) continue;

                var age = now - stored.Letter.At;
                var left = await LookUpAsync(stored, cancel);
                var isFinal = left == 0 || (left is not null && age >= LokiVisibility.FlushedWithin);
                dueAt[key] = isFinal ? DateTimeOffset.MaxValue : now + Limit(age);
            }
        }

        _dueAt = dueAt;
    }

    /// <returns>The number of lines that remain in the letter; null if the endpoint could not be queried.</returns>
    private async ValueTask<int?> LookUpAsync(StoredDeadLetter stored, CancellationToken cancel)
    {
        var letter = stored.Letter;
        var whole = new Fragment(default, [], letter.Facts, letter.Body);
        var entries = PushEntries.Read(FragmentKind.LokiPush, [whole], context.Encoders);
        if (entries is null || entries.Count == 0) return letter.Facts.Entries;
        var missing = await FindMissingAsync(letter.Lane, entries, entries.All, cancel);
        if (missing is null || missing.Length == entries.Count) return missing?.Length;

        var confirmed = new ConfirmedLetter(stored, missing.Length == 0 ? null : entries.Cut(missing));
        await committer.RunBetweenCommitsAsync(
            () => spool.CommitAsync(new SpoolTransaction { Confirmed = [confirmed] }, CancellationToken.None), cancel);
        lanes.NoteResent(new RefusedLetter(letter.Lane, entries.Count - missing.Length, letter.At));
        return missing.Length;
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
