using System.Runtime.CompilerServices;
using Weir.Protocol.Docker;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>The state of a line that had no newline when its connection ended.</summary>
internal enum UnfinishedState : byte
{
    /// <summary>The log has more of the line, so only the connection was cut.</summary>
    Continued,

    /// <summary>The log still ends with the unfinished line.</summary>
    Unchanged,

    /// <summary>The log no longer has the line, because the container was restarted or removed.</summary>
    Gone,
}

/// <summary>Sends the requests that open, check and search one container's log. Its searches use requests without
/// <c>follow</c>, because only the end of a response proves that a line is missing.</summary>
/// <remarks>The methods throw <see cref="IOException"/> if the log cannot be read now, except for
/// <see cref="TryPeekAsync"/> and <see cref="IsEmptyAsync"/>.</remarks>
internal sealed class LogProbe(LogContext context, string id, LogTraits traits)
{
    /// <summary>When searching for the read position, <see cref="LogRequest.Tail"/> grows by this factor between these
    /// bounds.</summary>
    public const int TailMin = 4096, TailMax = 16 * 1024 * 1024, TailFactor = 4;

    /// <summary>A number of last lines to request. It is enough for a reader that has kept up, and for all pieces of a
    /// long line.</summary>
    public const int ShortTail = 64;

    /// <summary>How long most checks wait for the next data of a response. After that, the check either fails with a
    /// timeout or uses the lines received so far. At worst, lines are then duplicated.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(15);

    /// <summary>The timeout of a tail request. Docker finds the last lines in milliseconds, but in a truncated log it
    /// spins until the client disconnects.</summary>
    private static readonly TimeSpan TailTimeMax = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan OpenTimeMax = TimeSpan.FromSeconds(30);

    /// <summary>The timeout of a search. It is long because Docker also decodes all lines before
    /// <c>since</c>.</summary>
    private static readonly TimeSpan SearchTimeMax = TimeSpan.FromMinutes(2);

    private enum ScanEnd : byte
    {
        Complete,
        NoLog,
        Silence,

        /// <summary>Docker sent an error in place of a line.</summary>
        Error,
    }

    public LogTraits Traits => traits;

    private bool IsDocker => traits.Server == LogServer.Docker;

    private long Now => UnixNanoseconds.Of(context.Host.Time.GetUtcNow());

    /// <summary>Waits until the task has ended in any way, or the time is over.</summary>
    public ConfiguredTaskAwaitable WaitAsync(Task task, TimeSpan limit) => task.WaitAsync(limit, context.Host.Time)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Opens the log to follow it. Podman 4 and some proxies send no headers before the first line, so the
    /// request may wait for as long as the log has no new line.</summary>
    /// <param name="noteQuiet">Called each time a check confirms that the log has no new line.</param>
    /// <returns>Null if the container is gone.</returns>
    public Task<LogConnection?> FollowAsync(
        ContainerPlace place, LogRequest request, Action noteQuiet, CancellationToken cancel)
    {
        var since = request.Since;
        return OpenAsync(request, IsQuietAsync, cancel);

        async Task<bool> IsQuietAsync()
        {
            if (Now < since) throw new IOException("the clock was set back");
            if (await FindEndAsync(since, cancel) > place.Resume) return false;
            noteQuiet();
            return true;
        }
    }

    public long GetSince(ContainerPlace place) => place.Since(traits.IsTerminal, Now);

    /// <summary>Opens a connection, and waits for its first timestamp.</summary>
    /// <returns>Null if the request fails or brings no line.</returns>
    public async Task<LogConnection?> TryPeekAsync(LogRequest request, CancellationToken cancel)
    {
        try
        {
            if (await OpenAsync(request, mayWaitAsync: null, cancel) is not { } connection) return null;
            var peeking = connection.PeekAsync();
            await WaitAsync(peeking, request.Tail > 0 ? TailTimeMax : SearchTimeMax);
            if (peeking.IsCompletedSuccessfully && connection.FirstTimestamp > 0) return connection;
            connection.Dispose();
            cancel.ThrowIfCancellationRequested();
            return null;
        }
        catch (IOException)
        {
            return null; // for example, the container is being removed
        }
    }

    /// <summary>Whether the log opens and has no content. False if the request fails.</summary>
    public async Task<bool> IsEmptyAsync(CancellationToken cancel)
    {
        try
        {
            using var connection = await OpenAsync(new LogRequest(0, Follow: false, 1), mayWaitAsync: null, cancel);
            if (connection is null) return false;
            var data = connection.WaitToReadAsync();
            await WaitAsync(data, SilenceMax);
            return data.IsCompleted && await connection.ReadAsync(new byte[1]) == 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <returns>The timestamp of the log's last record, even if that record is only a part of a line. It is 0 if there
    /// is no record, or the response hangs.</returns>
    public async Task<long> FindLastRecordAsync(long since, CancellationToken cancel)
    {
        var last = 0L;
        // Wait longer if the server hides damage: only the last record reveals it, and a host is slow while it boots
        // after a power cut.
        var limit = traits.AtDamage == DamageResponse.SkipFile ? SilenceMax : TailTimeMax;
        await ScanAsync(since, tail: 1, Visit, limit, cancel, reader => Flush(reader, Visit));
        return last;

        bool Visit(DockerLine line) => (last = line.Timestamp) > 0;
    }

    /// <param name="since">Limits the search to later lines. Without it, Podman scans the container's whole journal,
    /// and Docker before 27.4 decompresses every rotated file.</param>
    /// <returns>The timestamp of the last line; 0 if there is none.</returns>
    public async Task<long> FindEndAsync(long since, CancellationToken cancel) =>
        await TryFindEndAsync(since, cancel) ?? throw CreateTimeout();

    /// <returns>The first timestamp that is not before <paramref name="since"/>; 0 if there is none.</returns>
    public async Task<long> FindFirstAsync(long since, CancellationToken cancel)
    {
        var first = 0L;
        var scan = await ScanAsync(since, tail: 0, Visit, SilenceMax, cancel, reader => Flush(reader, Visit));
        return scan == ScanEnd.Silence ? throw CreateTimeout() : first;

        bool Visit(DockerLine line)
        {
            if (first == 0 && line.Timestamp >= since) first = line.Timestamp;
            return first > 0;
        }
    }

    /// <summary>Checks whether a new connection would return lines after this position.</summary>
    /// <param name="needless">Ends the check when it completes. The result is null then.</param>
    public async Task<LogCheck?> CheckAsync(
        ContainerPlace place, bool isTruncated, Task needless, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var check = CheckAsync(place, isTruncated, stop.Token);
        if (await Task.WhenAny(check, needless) == check) return await check;
        await EndAsync(check, stop);
        return null;
    }

    /// <summary>Reads the last records of a log, for <see cref="DamageSearch"/>.</summary>
    public async Task<TailSample> SampleTailAsync(int tail, CancellationToken cancel)
    {
        List<long> head = [];
        var records = 0L;
        var scan = await ScanAsync(since: 0, tail, Visit, tail > 1 ? SearchTimeMax : SilenceMax, cancel, reader =>
        {
            Flush(reader, Visit);
            records = reader.Messages;
        });
        if (scan == ScanEnd.NoLog) throw new IOException("the log is gone");
        if (scan == ScanEnd.Silence) throw CreateTimeout();
        return new TailSample(records, head, scan == ScanEnd.Error);

        bool Visit(DockerLine line)
        {
            if (head.Count < TailSample.HeadLinesMax) head.Add(line.Timestamp);
            return false;
        }
    }

    /// <summary>Searches the whole log for the read position after the clock was set back, when timestamps alone cannot
    /// distinguish new lines from old ones. If the last line read from stdout or stderr is gone, the position of that
    /// stream moves back to the last line that is certainly older, and all later lines count as unread.</summary>
    public async Task<ContainerPlace> VerifyAsync(ContainerPlace place, CancellationToken cancel)
    {
        var (stdout, stderr) = (new Search(place.Stdout, Now), new Search(place.Stderr, Now));
        var scan = await ScanAsync(since: 0, tail: 0, Visit, SilenceMax, cancel, reader => Flush(reader, Visit));
        return scan == ScanEnd.NoLog ? place : place with { Resume = 0, Stdout = stdout.Found, Stderr = stderr.Found };

        bool Visit(DockerLine line)
        {
            (line.Stream == DockerStream.Stdout ? stdout : stderr).Visit(line.Timestamp);
            return stdout.IsDone && stderr.IsDone;
        }
    }

    public async Task<UnfinishedState> FindUnfinishedAsync(long timestamp, byte[] text, CancellationToken cancel)
    {
        var state = UnfinishedState.Gone;
        await ScanAsync(timestamp, tail: 0, Visit, SilenceMax, cancel, reader =>
        {
            var last = reader.CopyUnfinished(out var found);
            if (found == timestamp && last.Length > 0)
                state = last.Length == text.Length ? UnfinishedState.Unchanged : UnfinishedState.Continued;
        });
        return state;

        bool Visit(DockerLine line)
        {
            if (line.Timestamp == timestamp && line.Line.StartsWith(text.AsSpan().TrimEnd((byte)'\r')))
                state = UnfinishedState.Continued;
            return line.Timestamp > timestamp + (state == UnfinishedState.Continued ? 0 : UnixNanoseconds.PerSecond);
        }
    }

    private static IOException CreateTimeout() => new("the server did not respond in time", new TimeoutException());

    private static void Flush(DockerLogReader reader, Func<DockerLine, bool> visit)
    {
        while (reader.TryFlush(out var last)) visit(last);
    }

    private ConfiguredTaskAwaitable EndAsync(Task task, CancellationTokenSource stop)
    {
        stop.Cancel();
        return WaitAsync(task, Timeout.InfiniteTimeSpan);
    }

    private async Task<LogCheck> CheckAsync(ContainerPlace place, bool isTruncated, CancellationToken cancel)
    {
        var latest = Math.Max(place.Stdout.Latest, place.Stderr.Latest);
        var since = GetSince(place);
        var end = isTruncated ? null : await TryFindEndAsync(since, cancel);
        // With the clock set back, timestamps cannot distinguish new lines from old ones. A new connection verifies the
        // position.
        if (place.IsClockSetBack(Now) && end != place.Stdout.Timestamp && end != place.Stderr.Timestamp)
        {
            if (end is null && IsDocker) return LogCheck.TruncatedUnverified;
            throw new IOException("the clock was set back");
        }

        if (end <= latest) return LogCheck.Quiet;
        if (end is null && !IsDocker) throw CreateTimeout();
        // Confirm by scanning, because the last record can be a piece of a long line that was already read. A server
        // can search a large log for minutes, so there is no time limit if it has returned the last record.
        var limit = end is not null ? Timeout.InfiniteTimeSpan : isTruncated ? SearchTimeMax : SilenceMax;
        var found = 0L;
        var tail = end is not null && traits.ScansFromStart ? ShortTail : 0;
        var scan = await ScanAsync(
            since, tail, line => (found = Math.Max(found, line.Timestamp)) > latest, limit, cancel);
        if (scan == ScanEnd.Silence) throw CreateTimeout();
        if (scan == ScanEnd.Error) throw new IOException("the engine cannot read the log");
        // Docker 27.4 and later silently end the scan at a damaged record, so count the log's last record too. That is
        // safe because these versions give all pieces of a long line the same timestamp.
        if (traits.AtDamage == DamageResponse.SkipFile) found = Math.Max(found, end ?? 0);
        // A timeout on the last line suggests truncation. But if the scan still finds the lines that were read, the
        // engine is only slow.
        if (found <= latest) return end is null && found < latest ? LogCheck.TruncatedAndQuiet : LogCheck.Quiet;
        if (end is null) return LogCheck.TruncatedWithUnread;
        context.Logs.NoteLine(id, found);
        return LogCheck.HasUnread;
    }

    /// <returns>The timestamp of the last line, 0 if there is none, or null if the response hangs.</returns>
    private async Task<long?> TryFindEndAsync(long since, CancellationToken cancel)
    {
        var end = 0L;
        var limit = IsDocker ? TailTimeMax : SilenceMax;
        var scan = await ScanAsync(since, tail: 1, line => (end = line.Timestamp) > 0, limit, cancel);
        return scan == ScanEnd.Silence ? null : end;
    }

    private async Task<LogConnection?> OpenAsync(
        LogRequest request, Func<Task<bool>>? mayWaitAsync, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var requestedAt = Now;
        var opening = context.OpenLogAsync(id, traits, request, stop.Token);
        try
        {
            do await WaitAsync(opening, OpenTimeMax);
            while (!opening.IsCompleted && mayWaitAsync is not null && await mayWaitAsync());

            if (!opening.IsCompleted) throw CreateTimeout();
            if (await opening is not { } answer) return null;
            var now = Now;
            var ahead = answer.Headers.Date is { } date ? Math.Max(0, UnixNanoseconds.Of(date) - now) : 0;
            var times = new LogOpening(request.Since, requestedAt + ahead, now + ahead, ahead);
            var format = await context.ReadFormatAsync(id, traits, answer, cancel);
            return new LogConnection(answer, await answer.Content.ReadAsStreamAsync(cancel), format, times, cancel);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            await EndAsync(opening, stop);
            if (opening.IsCompletedSuccessfully) (await opening)?.Dispose();
            throw;
        }
    }

    /// <param name="visit">Returns true to end the scan.</param>
    /// <param name="visitRest">Called with the reader after the scan, to examine an incomplete last line.</param>
    private async Task<ScanEnd> ScanAsync(
        long since, int tail, Func<DockerLine, bool> visit, TimeSpan silenceMax, CancellationToken cancel,
        Action<DockerLogReader>? visitRest = null)
    {
        using var connection = await OpenAsync(new LogRequest(since, Follow: false, tail), mayWaitAsync: null, cancel);
        if (connection is null) return ScanEnd.NoLog;
        using var reader = new DockerLogReader(connection.Format.IsRaw, ContainerLines.LineBytesMax);
        reader.Origin = connection.Format.Origin;
        var isDone = false;
        while (!isDone)
        {
            var data = connection.WaitToReadAsync();
            await WaitAsync(data, silenceMax);
            if (!data.IsCompleted) break;
            var read = await connection.ReadAsync(reader.Reserve(SourceMemory.UnreservedReadBytes));
            reader.Advance(read);
            isDone = read == 0;
            while (reader.TryRead(out var line))
            {
                if (IsDocker && line.Timestamp == 0) return ScanEnd.Error;
                isDone |= visit(line);
            }

            if (reader.Fault.Length > 0) throw new IOException($"the log of {id}: {reader.Fault}");
        }

        visitRest?.Invoke(reader);
        return isDone ? ScanEnd.Complete : ScanEnd.Silence;
    }

    /// <summary>Searches the lines of one stream for its stored position.</summary>
    private sealed class Search(StreamPlace wanted, long now)
    {
        private StreamPlace _passed;

        /// <summary>The wanted position once it is found. Until then, the position after the last line that must be
        /// older.</summary>
        public StreamPlace Found { get; private set; }

        public bool IsDone => Found.Timestamp == wanted.Timestamp && Found.Lines == wanted.Lines;

        public void Visit(long timestamp)
        {
            if (IsDone) return;
            _passed = _passed.After(timestamp);
            if (timestamp == wanted.Timestamp) Found = _passed with { Lines = Math.Min(_passed.Lines, wanted.Lines) };
            else if (Found.Timestamp != wanted.Timestamp && IsOlder(timestamp)) Found = _passed;
        }

        /// <summary>Whether a line must be older than the wanted one. A truncation removes the last line that was read,
        /// but leaves older lines in rotated files.</summary>
        private bool IsOlder(long timestamp)
        {
            if (timestamp > now) return timestamp <= wanted.Latest;
            var isAfterStep = wanted.Timestamp < wanted.Latest && wanted.Timestamp <= now;
            return isAfterStep && timestamp < wanted.Timestamp;
        }
    }
}
