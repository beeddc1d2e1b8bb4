using System.Runtime.CompilerServices;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

/// <summary>Keeps the dead letters of the spool in their <see cref="LetterGroup"/>s, without their bodies. Only the
/// <see cref="RetryLoop"/> uses it.</summary>
internal sealed class LetterIndex(ISpool spool, TimeProvider time)
{
    private const int PageLetters = 1000;

    private readonly Dictionary<GroupKey, LetterGroup> _groups = [];

    // The value is null for a letter that waits for an operator.
    private readonly Dictionary<long, Indexed?> _letters = [];
    private long _lastId;

    public IReadOnlyCollection<LetterGroup> Groups => _groups.Values;

    /// <returns>Null if the letter waits for an operator.</returns>
    public static GroupKey? FindKey(LetterHeader header, NextStep next) => next.Cause is null ? null : new GroupKey(
        header.Letter.Lane.Whole, next.Step, next.Cause,
        header.Letter.State == LetterState.Copy ? header.Letter.Detail : "");

    /// <summary>Reads the letters with a higher id than the given one.</summary>
    public static async IAsyncEnumerable<LetterHeader> ListAsync(
        ISpool spool, long afterId, [EnumeratorCancellation] CancellationToken cancel)
    {
        while (true)
        {
            var page = await spool.ListLetterHeadersAsync(afterId, PageLetters, withCopies: true, cancel);
            foreach (var header in page) yield return header;
            if (page.Count < PageLetters) yield break;
            afterId = page[^1].Id;
        }
    }

    /// <summary>Reads the new letters, and all letters if some were evicted.</summary>
    /// <param name="isStale">Whether an operator has changed letters.</param>
    public async ValueTask RefreshAsync(bool isStale, CancellationToken cancel)
    {
        await foreach (var header in ListAsync(spool, _lastId, cancel)) Set(header);
        var usage = spool.Usage;
        if (!isStale && _letters.Count <= usage.DeadLetters + usage.Copies) return;

        var gone = _letters.Keys.ToHashSet();
        await foreach (var header in ListAsync(spool, afterId: 0, cancel))
        {
            gone.Remove(header.Id);
            Set(header);
        }

        foreach (var id in gone) Remove(id);
    }

    /// <summary>Reads letters again that may have been changed or removed.</summary>
    public async ValueTask RereadAsync(IEnumerable<long> ids, CancellationToken cancel)
    {
        foreach (var id in ids)
        {
            var found = await spool.ListLetterHeadersAsync(id - 1, 1, withCopies: true, cancel);
            if (found.Count > 0 && found[0].Id == id) Set(found[0]);
            else Remove(id);
        }
    }

    /// <summary>Delays the next step of a letter.</summary>
    public void Postpone(long id, DateTimeOffset notBefore)
    {
        var indexed = _letters.GetValueOrDefault(id);
        if (indexed is null) return;
        Remove(id);
        Add(indexed with { Letter = indexed.Letter with { NotBefore = notBefore } });
    }

    public void RemoveEmptyGroups()
    {
        foreach (var (key, group) in _groups)
            if (group.Count == 0 && group.Flight is null) _groups.Remove(key);
    }

    private void Set(LetterHeader header)
    {
        _lastId = Math.Max(_lastId, header.Id);
        var next = LetterRules.Decide(header);
        var key = FindKey(header, next);
        var known = _letters.GetValueOrDefault(header.Id);
        if (known is not null && known.Group.Key == key && known.Letter.Facts == header.Letter.Facts) return;

        Remove(header.Id);
        _letters[header.Id] = null;
        if (key is null) return;
        if (!_groups.TryGetValue(key, out var group))
            _groups[key] = group = new LetterGroup(key) { RejectedAt = time.GetTimestamp() };

        // If the clock was set back since the rejection, only a timestamp in the future is worth that wait.
        var latest = time.GetUtcNow() + LetterRules.WaitMin;
        var notBefore = next.Cause == RetryCause.TooNew || next.NotBefore < latest ? next.NotBefore : latest;
        Add(new Indexed(group, new PendingLetter(header.Id, notBefore, header.Letter.Facts, header.Stream)));
    }

    private void Add(Indexed indexed)
    {
        _letters[indexed.Letter.Id] = indexed;
        indexed.Group.Add(indexed.Letter);
    }

    private void Remove(long id)
    {
        if (_letters.Remove(id, out var indexed)) indexed?.Group.Remove(indexed.Letter);
    }

    private sealed record Indexed(LetterGroup Group, PendingLetter Letter);
}
