using Weir.Protocol.Docker;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Docker;

/// <summary>What has become of a line that lacked its newline when a connection ended.</summary>
internal enum UnfinishedState : byte
{
    /// <summary>The log has more of it: only the connection was cut.</summary>
    Continued,

    /// <summary>The log still ends with it.</summary>
    Unchanged,

    /// <summary>The log does not have it any more: the container was restarted or removed.</summary>
    Gone,
}

/// <summary>Looks for a line in a container's log. It does not follow the log, because only the end of a response
/// proves that a line is missing.</summary>
internal sealed class LogProbe(LogContext context, string id)
{
    /// <summary>A response that is silent for longer counts as ended. At worst, lines are then duplicated.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan OpenTimeMax = TimeSpan.FromSeconds(30);

    private enum ScanEnd : byte
    {
        Complete,
        NoLog,
        Silence,
    }

    /// <summary>Opens the log, and gives up if the server hangs. Some proxies send no headers before the first line,
    /// so a request that follows the log may wait for as long as the log has no new line.</summary>
    /// <param name="hasNewAsync">Null: the log is not followed.</param>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<HttpResponseMessage?> OpenAsync(
        long since, Func<Task<bool>>? hasNewAsync, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var opening = context.OpenLogAsync(id, since, follow: hasNewAsync is not null, stop.Token);
        try
        {
            do
            {
                await ((Task)opening).WaitAsync(OpenTimeMax, context.Host.Time, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (!opening.IsCompleted && hasNewAsync is not null && !await hasNewAsync());

            if (opening.IsCompleted) return await opening;
            throw CreateTimeout(OpenTimeMax);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            await stop.CancelAsync();
            await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (opening.IsCompletedSuccessfully) (await opening)?.Dispose();
            throw;
        }
    }

    /// <param name="since">Earlier lines are of no interest. Without it, Podman scans the whole journal of the
    /// container, and Docker before 27.4 decompresses every rotated file.</param>
    /// <returns>The timestamp of the last line; 0 if there is none.</returns>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<long> FindEndAsync(long since, bool isTerminal, CancellationToken cancel)
    {
        var end = 0L;
        using var reader = new DockerLogReader(isTerminal, ContainerLines.LineBytesMax);
        var scan = await ScanAsync(reader, isTerminal, LogContext.LastLineSince(since),
            line => (end = line.Timestamp) > 0, SilenceMax, cancel);
        return scan == ScanEnd.Silence ? throw CreateTimeout(SilenceMax) : end;
    }

    /// <returns>The first timestamp that is not before <paramref name="since"/>; 0 if there is none.</returns>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<long> FindFirstAsync(long since, bool isTerminal, CancellationToken cancel)
    {
        var first = 0L;
        using var reader = new DockerLogReader(isTerminal, ContainerLines.LineBytesMax);
        // Podman leaves out a line whose timestamp equals the filter.
        var scan = await ScanAsync(reader, isTerminal, Math.Max(0, since - 1), Visit, SilenceMax, cancel);
        if (scan == ScanEnd.Silence) throw CreateTimeout(SilenceMax);
        while (first == 0 && reader.TryFlush(out var last)) Visit(last);
        return first;

        bool Visit(DockerLine line)
        {
            if (first == 0 && line.Timestamp >= since) first = line.Timestamp;
            return first > 0;
        }
    }

    /// <summary>Whether a new connection would bring lines that are later than this place.</summary>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<bool> HasLinesAfterAsync(ContainerPlace place, bool isTerminal, CancellationToken cancel)
    {
        var latest = Math.Max(place.Stdout.Latest, place.Stderr.Latest);
        var since = place.Since(isTerminal, UnixNanoseconds.Of(context.Host.Time.GetUtcNow()));
        if (await FindEndAsync(since, isTerminal, cancel) <= latest) return false;
        // The last line is cheap to get but no proof. It can be the end of a long line, with a timestamp of its own.
        // And a server can search a large log for minutes, so the reader's request is repeated without a time limit.
        var found = 0L;
        using var reader = new DockerLogReader(isTerminal, ContainerLines.LineBytesMax);
        await ScanAsync(reader, isTerminal, since, line => (found = Math.Max(found, line.Timestamp)) > latest,
            Timeout.InfiniteTimeSpan, cancel);
        if (found > latest) context.Logs.NoteLine(id, found);
        return found > latest;
    }

    /// <summary>Checks a place after the clock was set back, when timestamps cannot tell new lines from old ones. If
    /// the last line that was read of a stream is gone, all remaining lines of that stream are new.</summary>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<ContainerPlace> VerifyAsync(ContainerPlace place, bool isTerminal, CancellationToken cancel)
    {
        var (stdout, stderr) = (new Search(place.Stdout), new Search(place.Stderr));
        using var reader = new DockerLogReader(isTerminal, ContainerLines.LineBytesMax);
        if (await ScanAsync(reader, isTerminal, since: 0, Visit, SilenceMax, cancel) == ScanEnd.NoLog) return place;
        while (reader.TryFlush(out var last)) Visit(last);
        return place with { Resume = 0, Stdout = stdout.Found, Stderr = stderr.Found };

        bool Visit(DockerLine line)
        {
            (line.Stream == DockerStream.Stdout ? stdout : stderr).Visit(line.Timestamp);
            return stdout.IsDone && stderr.IsDone;
        }
    }

    /// <exception cref="IOException">The log cannot be read now.</exception>
    public async Task<UnfinishedState> FindUnfinishedAsync(long timestamp, byte[] text, CancellationToken cancel)
    {
        var isContinued = false;
        using var reader = new DockerLogReader(isTerminal: true, ContainerLines.LineBytesMax);
        await ScanAsync(reader, isTerminal: true, timestamp, Visit, SilenceMax, cancel);
        if (reader.CopyUnfinished(out var found) is var last && found == timestamp && last.Length > 0)
            return last.Length == text.Length ? UnfinishedState.Unchanged : UnfinishedState.Continued;
        return isContinued ? UnfinishedState.Continued : UnfinishedState.Gone;

        bool Visit(DockerLine line)
        {
            isContinued |= line.Timestamp == timestamp && line.Line.StartsWith(text.AsSpan().TrimEnd((byte)'\r'));
            return line.Timestamp > timestamp + (isContinued ? 0 : UnixNanoseconds.PerSecond);
        }
    }

    private static IOException CreateTimeout(TimeSpan limit) =>
        new($"no response within {limit.TotalSeconds} s", new TimeoutException());

    /// <param name="visit">Returns true to end the scan.</param>
    private async Task<ScanEnd> ScanAsync(
        DockerLogReader reader, bool isTerminal, long since, Func<DockerLine, bool> visit, TimeSpan silenceMax,
        CancellationToken cancel)
    {
        using var answer = await OpenAsync(since, hasNewAsync: null, cancel);
        if (answer is null) return ScanEnd.NoLog;
        await using var stream = await answer.Content.ReadAsStreamAsync(cancel);
        reader.Origin = await context.ReadOriginAsync(id, answer, isTerminal, cancel);
        using var silent = new CancellationTokenSource(silenceMax, context.Host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, silent.Token);
        try
        {
            for (var isDone = false; !isDone; silent.CancelAfter(silenceMax))
            {
                var read = await stream.ReadAsync(reader.Reserve(SourceMemory.UnreservedReadBytes), either.Token);
                reader.Advance(read);
                isDone = read == 0;
                while (reader.TryRead(out var line)) isDone |= visit(line);
                if (reader.Fault.Length > 0) throw new IOException($"the log of {id}: {reader.Fault}");
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return ScanEnd.Silence;
        }

        return ScanEnd.Complete;
    }

    /// <summary>The search for the place of one stream.</summary>
    private sealed class Search(StreamPlace wanted)
    {
        private StreamPlace _passed;

        /// <summary>The start of the log, until the line is found.</summary>
        public StreamPlace Found { get; private set; }

        public bool IsDone => Found.Timestamp == wanted.Timestamp && Found.Lines == wanted.Lines;

        public void Visit(long timestamp)
        {
            if (IsDone) return;
            _passed = _passed.After(timestamp);
            if (timestamp == wanted.Timestamp) Found = _passed with { Lines = Math.Min(_passed.Lines, wanted.Lines) };
        }
    }
}
