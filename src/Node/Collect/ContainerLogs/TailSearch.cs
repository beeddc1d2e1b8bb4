using Weir.Protocol.Time;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Opens a container's log at the read position. It requests more and more of the last lines (Docker's
/// <c>tail</c> parameter) until they reach that position, so that the engine's work depends on the backlog and not on
/// the size of the log.</summary>
internal sealed class TailSearch(LogProbe probe, ContainerPlace place, TimeProvider time)
{
    /// <summary>10 ms. A response that starts this long before the read position has all unread lines of stdout and
    /// stderr.</summary>
    private const long Overlap = UnixNanoseconds.PerSecond / 100;

    private const int DamageSearchesMax = 3;

    /// <summary>The time that Docker 20.10 needs after a response is closed to delete its decompressed copies of
    /// rotated files.</summary>
    private static readonly TimeSpan CleanupTime = TimeSpan.FromMilliseconds(200);

    private readonly LogTraits _traits = probe.Traits;
    private long _since = probe.GetSince(place);

    /// <param name="isTruncated">Whether the log was truncated. Docker never answers a tail request for such a
    /// log.</param>
    /// <param name="noteQuiet">As in <see cref="LogProbe.FollowAsync"/>.</param>
    /// <returns>Null if the container is gone.</returns>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<LogConnection?> OpenAsync(bool isTruncated, Action noteQuiet, CancellationToken cancel)
    {
        var hasTails = _traits.ScansFromStart && !isTruncated
            && !place.IsClockSetBack(UnixNanoseconds.Of(time.GetUtcNow()));
        var isUrgent = _traits.RemovesItself && _traits.EndsEarly;
        var mayHideDamage = _traits.PredatesReader && _traits.AtDamage == DamageResponse.SkipFile;
        var end = 0L;
        if (hasTails && !isUrgent && (place.IsAtLine || mayHideDamage))
        {
            end = await probe.FindLastRecordAsync(_since, cancel);
            hasTails = end > 0;
        }

        var connection = hasTails && place.IsAtLine ? await SearchAsync(LogProbe.ShortTail, cancel) : null;
        if (_traits.ConfusesCompressedFiles) _since = 0;
        connection ??= await probe.FollowAsync(place, CreateRequest(tail: 0), noteQuiet, cancel);
        if (connection is not null) connection.Opening = connection.Opening with { End = end };
        return connection;
    }

    /// <summary>Opens a second connection, and reads its first timestamp.</summary>
    /// <returns>Null if no connection returns a line.</returns>
    public async Task<LogConnection?> TryReopenAsync(bool isTruncated, CancellationToken cancel)
    {
        if (_traits.ScansFromStart && !isTruncated)
        {
            // Move the since filter close to the read position, because sending a line costs the engine several times
            // as much as skipping it.
            if (_traits.FiltersOnlyStart && _since > 0) _since = Math.Max(_since, place.Resume - Overlap);
            if (await SearchAsync(LogProbe.TailMin, cancel) is { } connection) return connection;
        }

        return await probe.TryPeekAsync(CreateRequest(tail: 0), cancel);
    }

    /// <summary>Opens the longest tail that has no damaged record.</summary>
    /// <param name="hasEvidence">Whether there is a sign of damage: a response has failed, or lacked the log's last
    /// line.</param>
    /// <returns>Null if there is no damage, or no line after it.</returns>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<LogConnection?> OpenAfterDamageAsync(bool hasEvidence, CancellationToken cancel)
    {
        for (var search = 1; ; search++)
        {
            var tail = await DamageSearch.FindTailAsync(probe, place, hasEvidence, cancel);
            if (tail is null) return null;
            if (_traits.ConfusesCompressedFiles) _since = 0;
            var request = CreateRequest(tail.Records);
            if (!tail.HasPlace || (search == DamageSearchesMax && tail.IsDamageCertain))
            {
                var skipping = await probe.FollowAsync(place, request, noteQuiet: () => { }, cancel)
                    ?? throw new IOException("the damaged log is gone");
                skipping.Opening = skipping.Opening with { IsAfterDamage = true };
                return skipping;
            }

            // Check that the response still reaches the read position. If the log has grown after the search, it would
            // skip intact lines.
            var connection = await probe.TryPeekAsync(request, cancel);
            if (connection?.FirstTimestamp <= place.Resume) return connection;
            connection?.Dispose();
            if (search < DamageSearchesMax) continue;
            throw new IOException(connection is null
                ? "the log cannot be opened to check it for damage"
                : "the log grows too fast to be checked for damage");
        }
    }

    private LogRequest CreateRequest(int tail) => new(_since, Follow: !_traits.IsFinite, tail);

    /// <returns>Null if no tail reaches back to the position.</returns>
    private async Task<LogConnection?> SearchAsync(int tail, CancellationToken cancel)
    {
        for (var earliest = long.MaxValue; tail <= LogProbe.TailMax; tail *= LogProbe.TailFactor)
        {
            var connection = await probe.TryPeekAsync(CreateRequest(tail), cancel);
            var first = connection?.FirstTimestamp ?? long.MaxValue;
            // If a longer tail starts with the same line, the response has all lines that pass the since filter.
            var isReached = first < place.Resume - Overlap || (first == earliest && first <= place.Resume);
            if (isReached || place.IsAfter(first, connection?.BeginsWithStderr == true)) return connection;
            connection?.Dispose();
            // Give up when a longer tail starts no earlier, except for short tails: a busy log can outgrow those
            // between two requests.
            var isExhausted = connection is null || (first >= earliest && tail > LogProbe.TailMin);
            earliest = first;
            if (_traits.ConfusesCompressedFiles)
            {
                await Task.Delay(CleanupTime, time, cancel);
                // As a last resort, retry without the since filter. Each such request decompresses all rotated files.
                if (_since > 0 && isExhausted)
                {
                    _since = 0;
                    continue;
                }
            }

            if (isExhausted) break;
        }

        return null;
    }
}
