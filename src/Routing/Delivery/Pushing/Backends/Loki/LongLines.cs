using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Sends the lines of a request that Loki has rejected for their length again, in pieces.</summary>
/// <remarks>The pieces exist only here. For the push, its progress and the ledger, a line stays one entry, which is
/// stored once Loki has all its pieces.</remarks>
/// <param name="limit">The longest line that Loki accepts, in bytes.</param>
internal sealed class LongLines(
    BackendContext lane, IPushPort port, LokiBackend loki, PushEntries entries, LateLines late, int limit)
{
    /// <summary>A line that would have more pieces stays a dead letter.</summary>
    public const int PiecesMax = 1024;

    /// <summary>The bytes of lines in one request. It is below the size at which Loki shards a quiet stream.</summary>
    private const int RequestBytesMax = 1024 * 1024;

    public async ValueTask SendAsync(CancellationToken cancel)
    {
        if (limit < SplitLines.PieceBytesMin) return;
        var (tooLong, _) = entries.Separate(
            entries.ListRefusedPlaces(), entry => entry.LineBytes > limit && entry.LineBytes / limit < PiecesMax);
        foreach (var stream in entries.ByStream(tooLong))
        {
            var longest = stream.Max(line => entries[line].LineBytes);
            var timestamps = stream.Select(line => entries[line].Timestamp).ToHashSet();
            foreach (var lines in stream.Chunk(Math.Max(RequestBytesMax / longest, 1)))
                await SendAsync(lines, timestamps, cancel);
        }
    }

    private async ValueTask SendAsync(int[] lines, HashSet<long> timestamps, CancellationToken cancel)
    {
        var takenBefore = timestamps.ToHashSet();
        var split = SplitLines.Create(entries.Request.Span, lines, limit, isMarked: true, timestamps);
        int[] all = [.. Enumerable.Range(0, split.Lines.Count)];
        var failed = await SendPiecesAsync(split, all, cancel);

        // A Loki with an older schema rejects all structured metadata.
        var marked = failed.FindAll(piece => RefusalText.IsAboutMetadata(piece.Why.Detail));
        if (marked.Count > 0)
        {
            var plain = SplitLines.Create(entries.Request.Span, lines, limit, isMarked: false, takenBefore);
            var again = await SendPiecesAsync(plain, [.. marked.Select(piece => piece.Place)], cancel);
            failed = [.. failed.Except(marked), .. again];
        }

        entries.Readmit(lines);
        late.ForgetAbsent(lines);
        var piecesOfLine = split.Lines.CountBy(line => line).ToDictionary();
        var failedLines = failed.ToLookup(piece => split.Lines[piece.Place]);
        lane.Writer.LookupEvents.EntriesRetried(
            lane.Lane.Destination, RetryCause.TooLong, lines.Length - failedLines.Count);
        foreach (var pieces in failedLines)
        {
            // A query does not find a line of which Loki has pieces, so such a line must not pass for unconfirmed.
            var why = pieces.First().Why;
            var isWhole = pieces.Count() == piecesOfLine[pieces.Key]
                && pieces.All(piece => piece.Why.Reason != DropReason.Unconfirmed);
            entries.Refuse([pieces.Key], isWhole ? why : why with { Reason = DropReason.PartlyStored });
            // The whole line goes to the time shard, and is split again there.
            if (isWhole && pieces.All(piece => piece.IsShardable)) late.NoteAbsent(pieces.Key);
        }
    }

    private async ValueTask<List<FailedPiece>> SendPiecesAsync(SplitLines split, int[] part, CancellationToken cancel)
    {
        var body = lane.Writer.Encoders.CompressToArray(split.Request.Span);
        var fragment = new Fragment(default, [], PushBody.FactsOf(split.Request.Span), body);
        var pieces = lane.Decode([fragment])!;

        // A lookup of the whole line has not shown whether an earlier attempt stored its pieces.
        var doubt = late.HasDoubt ? Doubt.Open : Doubt.None;
        var latePieces = new LateLines(new ComposedRequest([fragment], []), doubt, pieces, loki.Lookup);
        var request = pieces.Slice(part) with { IsInDoubt = late.HasDoubt };
        var settled = await port.SettleAsync(request, RetryPolicy.Usual, cancel);
        await new LineSearch(pieces, port, loki, latePieces).ResolveAsync(part, settled, cancel);
        latePieces.KeepDoubt();

        var shardable = latePieces.ListShardable().ToHashSet();
        return
        [
            .. pieces.ListRefusedPlaces()
                .Select(place => new FailedPiece(place, pieces.GetRejection(place), shardable.Contains(place))),
        ];
    }

    private sealed record FailedPiece(int Place, Rejection Why, bool IsShardable);
}
