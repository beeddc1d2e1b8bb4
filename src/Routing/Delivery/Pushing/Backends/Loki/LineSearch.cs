using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Searching;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Finds out which lines of a push Loki has stored, after it has rejected some of them.</summary>
/// <remarks>Loki stores the lines that it does not reject, and reports only one kind of rejection, so this class
/// queries it for the stored lines. It avoids resending stored entries, because metric queries would count them
/// twice.</remarks>
internal sealed class LineSearch(PushEntries entries, IPushPort port, LokiBackend loki, LateLines late)
    : RejectionSearch(entries, port, loki.Memory)
{
    /// <summary>The most streams of one push that get a request of their own at the stream limit.</summary>
    private const int AloneMax = 64;

    private int _alone;

    /// <summary>The longest line that Loki accepts, if a response of this search has named it.</summary>
    public int? LineBytesMax { get; private set; }

    private PoisonLineSearch Poison => field ??= new PoisonLineSearch(this, Entries, Port, loki.LastAccepted);

    public override ValueTask RunAsync(Settlement settled, CancellationToken cancel)
    {
        if (settled.Verdict == Verdict.Stuck) Poison.NoteStuck(Entries.All);
        return base.RunAsync(settled, cancel);
    }

    /// <summary>Sends a push while the tenant is at its stream limit. Loki reports the error of the last stream only,
    /// so a 204 proves nothing about a new stream among others.</summary>
    public async ValueTask SendApartAsync(bool isInDoubt, CancellationToken cancel)
    {
        var limit = Memory.StreamLimit;
        var (active, others) = Entries.Separate(Entries.All, entry => Memory.IsActive(entry.Stream));
        await SendAsync([active], isInDoubt, cancel);
        NoteActive(active);
        if (!loki.Lookup.IsOn || Entries.ByStream(others).Length == 1)
            others = await SendAloneAsync(others, isInDoubt, cancel);
        await SendAsync([others], isInDoubt, cancel);
        var (_, open) = Entries.Separate(Entries.NotRefused(others), entry => Memory.IsActive(entry.Stream));
        if (open.Length > 0 && limit is { } answer) await FindAdmittedAsync(open, [], answer, cancel);
    }

    protected override async ValueTask SearchAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        late.NoteDoubt(settled);
        LineBytesMax = RefusalText.FindLineLimit(settled.LongDetail ?? settled.Detail) ?? LineBytesMax;
        switch (settled.Verdict)
        {
            case Verdict.Stuck:
                await Poison.RunAsync(part, settled, cancel);
                return;
            case Verdict.Invalid when Array.Exists(part, place => Entries[place].IsUnparsable):
                await RefuseUnparsableAsync(part, settled, cancel);
                return;
            case Verdict.Invalid
                when RefusalText.FindBehind(settled.Detail, Entries, part, late.IsOneElement) is { } behind:
                await FindBehindAsync(behind, settled, cancel);
                await VerifyOthersAsync([.. part.Except(behind.Stream)], cancel);
                return;
            case Verdict.Invalid when part.Length > 1:
                await FindInvalidAsync(part, settled, cancel);
                return;
            case Verdict.Blocked when Entries.ByStream(part).Length > 1:
                var lines = await LookUpAsync(part, cancel);
                Entries.Refuse(lines.Absent, settled);
                await ProveAsync(lines.Unknown, cancel);
                return;
            case Verdict.StreamLimit when Entries.ByStream(part).Length > 1:
                Memory.NoteStreamLimit(settled);
                var named = RefusalText.FindNewStream(settled.Detail, Entries, part);
                await FindAdmittedAsync(part, named, settled, cancel);
                return;
            case Verdict.StreamLimit:
                Memory.NoteStreamLimit(settled);
                Refuse(part, settled);
                return;
            case Verdict.Tainted when Entries.Separate(part, entry => entry.HasBlankName) is ([_, ..] bad, var others):
                Entries.Refuse(bad, settled);
                await SendAsync([others], settled.IsInDoubt, cancel);
                return;
            case Verdict.Tainted:
                await base.SearchAsync(part, settled, cancel);
                return;
            default:
                Entries.Refuse(part, settled);
                return;
        }
    }

    /// <summary>Rejects the streams whose labels Loki cannot parse. A request has other streams beside them only if it
    /// was joined after server errors.</summary>
    private async ValueTask RefuseUnparsableAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var (unparsable, others) = Entries.Separate(part, entry => entry.IsUnparsable);
        // Loki's response names no stream, so add one for the operator.
        var detail = $"{settled.Detail.TrimEnd()}, in {Entries[unparsable[0]].Stream}";
        Entries.Refuse(unparsable, settled with { Detail = FaultText.Cut(detail, PushAnswer.DetailMax) });
        // The others are in doubt: Loki stores none of them, but loki.source.api does.
        await SendAsync([others], isInDoubt: true, cancel);
    }

    private async ValueTask FindBehindAsync(BehindEntries behind, Settlement settled, CancellationToken cancel)
    {
        var stream = LateLines.Hash(Entries[behind.Stream[0]].Stream);
        loki.Knowledge.NoteTooFarBehind(stream, behind.OldestAccepted);
        loki.ShardHistory.NoteTooFarBehind(stream, behind.IsExact);
        late.RefuseRejected(behind.Rejected, settled);
        var open = Entries.NotRefused(behind.Stream);
        if (!behind.IsExact) late.RefuseMissing(await LookUpAsync(open, cancel), settled);
        late.NoteProven(open);
    }

    /// <summary>Queries the streams that a response did not name, because an ingester's error about one stream hides
    /// the errors of the others.</summary>
    private async ValueTask VerifyOthersAsync(int[] others, CancellationToken cancel)
    {
        var lines = await LookUpAsync(others, cancel);
        late.NoteProven(lines.Present);
        late.NoteUnverified(lines.Unknown);
        // resend the missing lines, to learn why they were rejected
        await SendAsync(Entries.ByStream(lines.Absent), isInDoubt: false, cancel);
    }

    private async ValueTask FindInvalidAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var named = RefusalText.Find(settled.Detail, Entries, part, settled.LongDetail);
        Entries.Refuse(named.Refused, settled);
        int[] open = [.. part.Except(named.Refused).Except(named.Stored)];
        if (open.Length == 0) return;
        var lines = await LookUpAsync(open, cancel);
        if (named.IsWhole)
        {
            // The text lists all invalid entries, but a stream that it does not name may still be blocked.
            await SendAsync([lines.Absent], isInDoubt: false, cancel); // resend them, to learn why they were rejected
            await ProveAsync(lines.Unknown, cancel);
            return;
        }

        Entries.Refuse(lines.Absent, settled);
        var (hidden, unasked) = Entries.Separate(
            lines.Unknown, entry => loki.Lookup.IsOn && !loki.Lookup.IsVisible(entry.Timestamp));
        Entries.Refuse(hidden, settled.AsUnconfirmed());
        Entries.Refuse(unasked, settled.Because(DropReason.PartlyStored));
    }

    /// <summary>Finds out which streams of a request Loki has stored although the tenant is at its stream limit, and
    /// marks the other streams as rejected. Loki still stores the entries of streams that already exist.</summary>
    /// <param name="named">Entries of the stream that the answer names.</param>
    private async ValueTask FindAdmittedAsync(int[] part, int[] named, Settlement limit, CancellationToken cancel)
    {
        var lines = await LookUpAsync(part, cancel);
        Entries.Refuse(lines.Absent, limit);
        if (lines.Absent.Length > 0) Memory.NoteStreamLimit(limit);
        NoteActive(lines.Present);

        Refuse([.. named.Intersect(lines.Unknown)], limit);
        var left = await SendAloneAsync(Entries.NotRefused(lines.Unknown), isInDoubt: false, cancel);
        Entries.Refuse(left, limit.AsUnconfirmed());
    }

    /// <summary>Sends each stream in a request of its own, so that the response is about that stream alone.</summary>
    /// <returns>The entries that were not sent, because the limit on requests was reached.</returns>
    private async ValueTask<int[]> SendAloneAsync(int[] part, bool isInDoubt, CancellationToken cancel)
    {
        var left = new List<int[]>();
        foreach (var stream in Entries.ByStream(part).OrderBy(one => Memory.WasRefused(Entries[one[0]].Stream)))
        {
            if (_alone >= AloneMax || !Memory.HasSteps)
            {
                left.Add(stream);
                continue;
            }

            _alone++;
            await SendAsync([stream], isInDoubt, cancel);
            NoteActive(stream);
            // Count only a rejected stream against the search's budget: an accepted one is sent alone only once.
            if (Entries.NotRefused(stream).Length == 0) Memory.TryStep();
        }

        return Join(left);
    }

    private void NoteActive(int[] part)
    {
        foreach (var stream in Entries.ByStream(Entries.NotRefused(part))) Memory.NoteActive(Entries[stream[0]].Stream);
    }

    private ValueTask ProveAsync(int[] part, CancellationToken cancel) => ProveAsync(
        part,
        refuse: (streams, answer) => Refuse(streams, answer),
        giveUp: (streams, answer) =>
            Entries.Refuse(streams, answer.Verdict == Verdict.Blocked ? answer : answer.AsUnconfirmed()),
        cancel);

    private ValueTask<LinePresence> LookUpAsync(int[] part, CancellationToken cancel) =>
        loki.Lookup.FindAsync(Entries, part, cancel);
}
