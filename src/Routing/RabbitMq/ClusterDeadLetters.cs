using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Lists, resends and discards the dead letters in the queues of a RabbitMQ cluster, for operators.
/// Thread-safe.</summary>
/// <param name="destinations">Ids of the destinations that may have dead letters.</param>
/// <param name="shards">Number of shards of each destination; the same on all nodes.</param>
/// <param name="ledger">Records the outcomes of letters; null if no ledger is kept.</param>
public sealed class ClusterDeadLetters(
    IBroker broker, ShardNames names, int shards, Func<IEnumerable<string>> destinations, TimeProvider time,
    IHandoverLedger? ledger = null) : IBrokerDeadLetters
{
    /// <summary>The longest wait for the next letter. A wait is possible because only one caller at a time can read a
    /// queue, and the broker may be unreachable. A list also ends after this time, with the letters that were read so
    /// far.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(8);

    /// <summary>Most letters in one list. Without their bodies they take about 10 MB.</summary>
    private const int ListedMax = 10_000;

    // How long later pages of a list are served from the result of the same read.
    private static readonly TimeSpan PagesMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    // How often to check for a dead-letter queue without a version in its name. The web UI polls every few seconds, and
    // the broker logs each request for a queue that does not exist.
    private static readonly TimeSpan FindFormerEvery = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, long> _withoutFormer = new(StringComparer.Ordinal);
    private readonly HandoverNotes _ledger = new(ledger);

    private const int AttemptsMax = 3;
    private const int IdBits = 53;

    private Listed? _listed; // the cached list, while it has more pages

    /// <summary>Letters ordered by id, without their bodies.</summary>
    /// <param name="afterId">Only letters with a higher id are returned. Pass 0 to start at the first.</param>
    /// <exception cref="IOException">The broker did not answer in time, or another caller is reading the
    /// queue.</exception>
    public async ValueTask<DeadLetterPage> ListAsync(long afterId, int countMax, CancellationToken cancel)
    {
        var listed = Volatile.Read(ref _listed);
        if (afterId == 0 || listed is null || time.GetElapsedTime(listed.At) > PagesMax)
            listed = await ListAllAsync(cancel);
        var letters = listed.Letters.Where(letter => letter.Id > afterId).ToList();
        var isLast = letters.Count <= countMax;
        Volatile.Write(ref _listed, isLast ? null : listed);
        return new DeadLetterPage([.. letters.Take(countMax)], HasUnread: isLast && !listed.IsWhole);
    }

    async ValueTask<(IReadOnlyList<StoredDeadLetter> Letters, bool HasUnread)> IBrokerDeadLetters.ListAsync(
        long afterId, int countMax, CancellationToken cancel)
    {
        var page = await ListAsync(afterId, countMax, cancel);
        return (page.Letters, page.HasUnread);
    }

    /// <summary>One letter, with its body.</summary>
    /// <returns>Null when no letter has this id.</returns>
    /// <exception cref="IOException">The broker did not answer in time, or another caller is reading the
    /// queue.</exception>
    public async ValueTask<StoredDeadLetter?> FindAsync(long id, CancellationToken cancel)
    {
        StoredDeadLetter? found = null;
        await LookAsync((letter, _) =>
        {
            if (IdOf(letter.Fields) != id) return ValueTask.FromResult(Fate.Kept);
            found = StoredOf(letter, letter.Payload.ToArray());
            return ValueTask.FromResult(Fate.KeptAsTheLast);
        }, cancel);
        return found;
    }

    /// <summary>Puts letters back into the queues of their shards, addressed to the endpoint that rejected
    /// them.</summary>
    /// <returns>The number of letters that were resent.</returns>
    /// <exception cref="IOException">The broker did not answer in time or rejected a message, or another caller is
    /// reading the queue. Letters that were not resent stay in the dead-letter queue.</exception>
    public ValueTask<int> ResendAsync(IReadOnlyCollection<long> ids, CancellationToken cancel) =>
        RemoveAsync(ids, isResent: true, cancel);

    /// <summary>Deletes letters permanently.</summary>
    /// <returns>The number of letters that were deleted.</returns>
    /// <exception cref="IOException">The broker did not answer in time, or another caller is reading the queue. Letters
    /// that were not deleted stay in the dead-letter queue.</exception>
    public ValueTask<int> DiscardAsync(IReadOnlyCollection<long> ids, CancellationToken cancel) =>
        RemoveAsync(ids, isResent: false, cancel);

    private async ValueTask<int> RemoveAsync(IReadOnlyCollection<long> ids, bool isResent, CancellationToken cancel)
    {
        Volatile.Write(ref _listed, null);
        var wanted = ids.ToHashSet();
        var removed = 0;
        if (wanted.Count == 0) return 0;
        await LookAsync(async (letter, stop) =>
        {
            if (!wanted.Remove(IdOf(letter.Fields))) return Fate.Kept;
            if (isResent) await ResendAsync(letter, stop);
            _ledger.LetterRemoved(letter, isResent);
            removed++;
            return wanted.Count == 0 ? Fate.RemovedAsTheLast : Fate.Removed;
        }, cancel);
        return removed;
    }

    private async ValueTask<Listed> ListAllAsync(CancellationToken cancel)
    {
        var letters = new List<StoredDeadLetter>();
        var began = time.GetTimestamp();
        var isWhole = await LookAsync((letter, _) =>
        {
            letters.Add(StoredOf(letter, default));
            return ValueTask.FromResult(letters.Count == ListedMax || time.GetElapsedTime(began) >= WaitMax
                ? Fate.KeptAsTheLast : Fate.Kept);
        }, cancel);
        return new Listed([.. letters.OrderBy(letter => letter.Id)], isWhole, time.GetTimestamp());
    }

    /// <summary>An id that is unique over all nodes and destinations. It has 53 bits, so that every JSON
    /// reader keeps it exact.</summary>
    private static long IdOf(FragmentFields fields)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes($"{fields.Node} {fields.Sequence}"), hash);
        return (long)(BinaryPrimitives.ReadUInt64LittleEndian(hash) >> (64 - IdBits));
    }

    private static StoredDeadLetter StoredOf(FragmentMessage letter, ReadOnlyMemory<byte> body)
    {
        var fields = letter.Fields;
        return new StoredDeadLetter(IdOf(fields), new DeadLetter(
            new LaneKey(fields.Destination, fields.Endpoint, fields.Tenant, fields.Partition),
            FragmentFacts.Of(letter.Header), body, fields.Reason, fields.Status, fields.Detail,
            DateTimeOffset.FromUnixTimeMilliseconds(fields.RefusedAt)));
    }

    /// <summary>Calls back for every letter once.</summary>
    /// <returns>Whether it saw all letters.</returns>
    private async ValueTask<bool> LookAsync(
        Func<FragmentMessage, CancellationToken, ValueTask<Fate>> see, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(WaitMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        var isWhole = true;
        try
        {
            foreach (var destination in destinations())
            {
                var extent = await LookAsync(names.DeadLetters(destination), SeeAsync, either.Token);
                if (extent == Extent.Enough) return false;
                isWhole &= extent == Extent.All;
            }

            return isWhole;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new IOException(broker.Status.Refusal.Length > 0 ? broker.Status.Refusal
                : broker.Status.IsConnected
                ? "another node is reading the dead letters, or the broker blocks publishing: try again"
                : $"no connection to the broker: {broker.Status.LastError}");
        }

        ValueTask<Fate> SeeAsync(FragmentMessage letter, CancellationToken stop)
        {
            late.CancelAfter(WaitMax);
            return see(letter, stop);
        }
    }

    private async ValueTask<Extent> LookAsync(
        string queue, Func<FragmentMessage, CancellationToken, ValueTask<Fate>> see, CancellationToken cancel)
    {
        await broker.DeclareAsync(queue, QueueUse.DeadLetters, cancel);
        var isDue = !_withoutFormer.TryGetValue(queue, out var at) || time.GetElapsedTime(at) >= FindFormerEvery;
        if (isDue && !await broker.MoveAsync(names.FormerOf(queue), queue, cancel))
            _withoutFormer[queue] = time.GetTimestamp();
        await using var session = await broker.OpenSessionAsync(cancel);
        await session.ConsumeAsync(queue, QueueUse.DeadLetters, cancel);
        var look = new DeadLetterLook(broker, session, queue);
        try
        {
            for (var hasSeen = false; ;)
            {
                var (unread, isOwn) = await session.InspectAsync(queue, cancel);
                if (unread == 0 && isOwn) return Extent.All;
                if (unread == 0) await Task.Delay(LookEvery, time, cancel);
                for (; unread > 0; unread--)
                {
                    if (await session.TryReadAsync(time, cancel) is not { } message)
                    {
                        if (hasSeen) return Extent.Part; // the prefetch limit is reached
                        break;
                    }

                    hasSeen = true;
                    if (!look.TryTake(message, out var letter)) continue;
                    if (letter is null) return Extent.All; // every letter has been read
                    var fate = await see(letter, cancel);
                    if (fate is Fate.Removed or Fate.RemovedAsTheLast) session.Acknowledge(message);
                    else look.PutBack(message, letter, cancel);
                    if (fate is Fate.KeptAsTheLast or Fate.RemovedAsTheLast) return Extent.Enough;
                }
            }
        }
        finally
        {
            await look.EndAsync();
        }
    }

    private async ValueTask ResendAsync(FragmentMessage letter, CancellationToken cancel)
    {
        var fields = letter.Fields;
        for (var attempt = 1; ; attempt++)
        {
            var (shard, message) = MessageOf(letter, isResent: attempt > 1);
            var queue = names.Shard(fields.Destination, shard);
            await broker.DeclareAsync(queue, QueueUse.Shard, cancel);
            var outcome = await broker.PublishAsync(queue, message, cancel);
            if (outcome == PublishOutcome.Confirmed) return;
            if (attempt == AttemptsMax) throw new IOException($"the broker did not accept dead letter {IdOf(fields)}");
            await Task.Delay(ShardLimits.RetryAfter, time, cancel);
        }
    }

    private (int Shard, byte[] Message) MessageOf(FragmentMessage letter, bool isResent)
    {
        var fields = letter.Fields;
        // A letter without an endpoint holds a message that could not be parsed. Resend it unchanged, because this
        // version may be able to read it.
        if (fields.Endpoint.Length == 0) return (0, letter.Payload.ToArray());
        var again = fields with
        {
            IsResent = isResent, Reason = "", Status = 0, Detail = "", RefusedAt = 0,
        };
        var shard = ShardHash.ShardOf(fields.Node, fields.Tenant, fields.Partition, shards);
        return (shard, FragmentMessage.Write(letter.Header, again, letter.Payload.Span));
    }

    /// <summary>What happens to a letter after it was read.</summary>
    private enum Fate : byte
    {
        Kept,

        /// <summary>The letter is kept, and reading stops.</summary>
        KeptAsTheLast,

        Removed,

        /// <summary>The letter is removed, and reading stops.</summary>
        RemovedAsTheLast,
    }

    /// <summary>How much of a queue was read.</summary>
    private enum Extent : byte
    {
        All,

        /// <summary>The broker stopped delivering before the end of the queue. A letter that was read is acknowledged
        /// only after its copy is at the end of the queue. A full queue rejects those copies, so reading stops at the
        /// prefetch limit.</summary>
        Part,

        /// <summary>The caller stopped reading, because it had found what it needed.</summary>
        Enough,
    }

    /// <param name="Letters">Ordered by id.</param>
    /// <param name="At">When the list was read, as a <see cref="TimeProvider.GetTimestamp"/>.</param>
    private sealed record Listed(IReadOnlyList<StoredDeadLetter> Letters, bool IsWhole, long At);
}

/// <param name="HasUnread">True on the last page if the list may be incomplete. If reading stopped at the limit on time
/// or on the number of letters, the next read of that queue starts with the unread letters. A full queue can be read
/// only up to the broker's prefetch limit.</param>
public sealed record DeadLetterPage(IReadOnlyList<StoredDeadLetter> Letters, bool HasUnread);
