using Weir.Protocol.Batches;
using Weir.Protocol.Docker;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Reads one container's log from an engine or a kubelet. It does the I/O that <see cref="ReaderMachine"/>
/// asks for, in one loop.</summary>
internal sealed class LogReader(LogContext context, ContainerProgress progress, LogOutput output)
{
    /// <summary>The memory to reserve for a full batch with its entries, and for the read buffer.</summary>
    private const int ReadMemoryBytes = 2 * LogBatch.ArenaDefault;

    private const int QuietBytesMax = 16 * 1024;

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ClockCheckInterval = TimeSpan.FromSeconds(10);

    private readonly MemoryReservation _memory = new(context.Host.Events.Memory.GetAccount(context.Host.Id));
    private readonly ReaderMachine _machine = new(context.Random.NextDouble(), progress.Runs);
    private readonly ContainerLines _lines = output.Lines;
    private readonly TimeProvider _time = context.Host.Time;
    private bool _isQuiet = true; // whether the last batch was small
    private long _knownEnd; // the log's last timestamp, as MeasureBacklogAsync last found it

    /// <summary>The message that the last response had in place of a line, or "" if there was none.</summary>
    public string Error { get; private set; } = "";

    private long Now => UnixNanoseconds.Of(_time.GetUtcNow());

    private TimeSpan Elapsed => _time.GetElapsedTime(0);

    /// <summary>Reads until the server ends the log.</summary>
    /// <param name="tryAcceptGap">Called if the log no longer has the read position. If it returns false, the read ends
    /// without delivering a line.</param>
    /// <exception cref="IOException">The connection broke. The lines that had arrived were sent to the
    /// pipeline.</exception>
    public async Task<LogReadOutcome> ReadAsync(
        LogTraits traits, Func<LogGap, bool> tryAcceptGap, CancellationToken cancel)
    {
        var probe = new LogProbe(context, progress.Id, traits);
        progress.Backlog.FindEndAsync = () => MeasureBacklogAsync(probe, cancel);
        _machine.BeginRead();
        if (_lines.Place.IsClockSetBack(Now)) await VerifyAsync(probe, cancel);
        // Damage comes from a power cut, so look for it only on the first read from a stored position.
        var mayBeDamaged =
            traits.AtDamage == DamageResponse.SkipRecords && !_machine.HasOpened && _lines.Place.IsAtLine;
        var connection = mayBeDamaged ? await Search(probe).OpenAfterDamageAsync(hasEvidence: false, cancel) : null;
        connection ??= await Search(probe).OpenAsync(_machine.IsTruncated, progress.NoteSuccess, cancel);
        if (connection is null) return LogReadOutcome.Gone;
        var outcome = await FollowAsync(connection, probe, tryAcceptGap, cancel);
        if (outcome != LogReadOutcome.Failed || traits.Server != LogServer.Docker) return outcome;

        connection = await Search(probe).OpenAfterDamageAsync(hasEvidence: true, cancel);
        return connection is null ? outcome : await FollowAsync(connection, probe, tryAcceptGap, cancel);
    }

    private TailSearch Search(LogProbe probe) => new(probe, _lines.Place, _time);

    private void Report(LogGap gap) => context.Logs.ReportGap(progress.Id, gap);

    private async Task VerifyAsync(LogProbe probe, CancellationToken cancel)
    {
        var place = _lines.Place;
        _lines.MoveTo(await probe.VerifyAsync(place, cancel));
        var last = Math.Max(place.Stdout.Timestamp, place.Stderr.Timestamp);
        if (last != _lines.Place.Stdout.Timestamp && last != _lines.Place.Stderr.Timestamp)
            Report(new LogGap(Math.Min(last, Now), Now, GapCause.Unverified));
    }

    private async Task<LogReadOutcome> FollowAsync(
        LogConnection connection, LogProbe probe, Func<LogGap, bool> tryAcceptGap, CancellationToken cancel)
    {
        LogReadOutcome outcome;
        try
        {
            Begin(connection, probe.Traits);
            while (_machine.IsOpen)
            {
                LogConnection? replacement = null;
                switch (_machine.Step)
                {
                    case ReaderStep.Read:
                        await TransferAsync(connection, cancel);
                        if (_machine.Step == ReaderStep.Read) await WaitAsync(connection, probe, cancel);
                        break;
                    case ReaderStep.PassGap:
                        _machine.NoteGap(tryAcceptGap(_machine.GetGap()));
                        break;
                    case var _ when _lines.Place.IsClockSetBack(Now):
                        _machine.NoteClockSetBack(); // two connections cannot be compared by their timestamps
                        break;
                    case ReaderStep.RenewLease:
                        if (await TryRenewLeaseAsync(connection, cancel)) break;
                        probe = new LogProbe(context, progress.Id, probe.Traits with { IsFinite = true });
                        replacement = await FindReplacementAsync(probe, cancel);
                        break;
                    case ReaderStep.Replace:
                        replacement = await FindReplacementAsync(probe, cancel);
                        break;
                    case ReaderStep.SearchDamage:
                        replacement = await SearchDamageAsync(probe, cancel);
                        break;
                }

                // Close the old connection only once a new one is open. If the container has been removed, the old
                // connection is the only way to read the rest of its log.
                if (replacement is null) continue;
                connection.Dispose();
                connection = replacement;
                Begin(connection, probe.Traits);
            }

            Conclude(probe.Traits);
        }
        finally
        {
            connection.Dispose();
            progress.IsReplacing = false;
            outcome = _machine.EndRead(hasError: Error.Length > 0);
            ShowState();
        }

        return outcome;
    }

    private void Begin(LogConnection connection, LogTraits traits)
    {
        Error = "";
        _lines.Begin(connection.Format.IsRaw, connection.Format.Origin);
        _machine.NoteOpened(connection.Opening, traits, _lines.Place, Elapsed);
        if (progress.IsWanted) context.Logs.Open(progress.Id, progress.Name);
        if (connection.Opening.IsAfterDamage && !_lines.Place.IsAtLine) Report(new LogGap(0, Now, GapCause.Damaged));
        ShowState();
    }

    private void Conclude(LogTraits traits)
    {
        if (_machine.Step == ReaderStep.Rewind) _lines.MoveTo(_lines.Place with { Resume = 0 });
        else if (_machine.Step == ReaderStep.Retreat) _lines.MoveTo(_lines.Place);
        else if (Error.Length == 0) Error = _lines.GetUnfinishedComplaint();
        // An error after new lines suggests that the server failed to open the next file of a removed container. Record
        // that an unread line exists.
        if (Error.Length > 0 && _lines.HasNew && traits.FileBytes > 0)
            context.Logs.NoteLine(progress.Id, _lines.Place.Latest + 1);
    }

    private async Task<LogConnection?> SearchDamageAsync(LogProbe probe, CancellationToken cancel)
    {
        var hasEvidence = _machine.Doubt == LineDoubt.EndMissing;
        try
        {
            if (await Search(probe).OpenAfterDamageAsync(hasEvidence, cancel) is { } replacement) return replacement;
        }
        catch (IOException)
        {
            // If damage is evident and the log still exists, fail the read, so that the next connection can fetch the
            // missing lines.
            if (hasEvidence && !await context.IsGoneAsync(progress.Id, progress.Name, cancel)) throw;
            Report(new LogGap(_lines.Place.Latest, Now, GapCause.Unverified));
        }

        _machine.NoteIntact();
        return null;
    }

    private async Task<bool> TryRenewLeaseAsync(LogConnection connection, CancellationToken cancel)
    {
        var askedAt = Now;
        if (!await context.IsRunningAsync(progress.Id, connection.Format.Origin, cancel)) return false;
        _machine.NoteRunning(askedAt);
        return true;
    }

    private async Task<LogConnection?> FindReplacementAsync(LogProbe probe, CancellationToken cancel)
    {
        var isPolling = _machine.State == ReaderState.Polling;
        progress.IsReplacing = true; // while this is set, the tail of a deleted pod keeps its connection
        // After a restart or a rotation, a kubelet serves an empty file. Do not reopen it, because it has no first line
        // to compare.
        var isEmpty = probe.Traits.Server == LogServer.Kubelet && await probe.IsEmptyAsync(cancel);
        var replacement = isEmpty ? null : await Search(probe).TryReopenAsync(isPolling, cancel);
        if (replacement is null && isPolling && _machine.Doubt == LineDoubt.None)
            throw new IOException("the truncated log cannot be opened again");
        if (replacement is not null && _machine.Prefers(replacement.FirstTimestamp)) return replacement;
        var gap = _machine.Keep(isEmpty ? Now : replacement?.FirstTimestamp ?? 0);
        replacement?.Dispose();
        if (gap is not null) Report(gap);
        return null;
    }

    /// <summary>Sends the lines that have arrived.</summary>
    private async ValueTask TransferAsync(LogConnection connection, CancellationToken cancel)
    {
        var isReserved = _memory.TryResize(ReadMemoryBytes, isOptional: true);
        try
        {
            while (true)
            {
                await SendBatchAsync(connection, isReserved, cancel);
                if (_machine.Step != ReaderStep.Read || !_lines.HasMore) return;
                await Task.Yield(); // this log is busy, so let other containers go first
            }
        }
        finally
        {
            _lines.Trim();
            _memory.Release();
        }
    }

    private async ValueTask SendBatchAsync(LogConnection connection, bool isReserved, CancellationToken cancel)
    {
        // Use a small buffer for a quiet log, because the pool keeps a buffer of each used size for each thread.
        var readBytes = isReserved && !_isQuiet ? DockerLogReader.ReadBytes : SourceMemory.UnreservedReadBytes;
        var isDrained = false;
        IOException? broken = null;
        LogBatch? batch = null;
        try
        {
            do
            {
                // After a full batch or a suspected gap, process the buffered lines before reading more.
                if (!_lines.HasMore && connection.WaitToReadAsync().IsCompleted)
                    Accept(await connection.ReadAsync(_lines.Reserve(readBytes)), connection.Opening);
                var isSmall = !isReserved || _isQuiet || _lines.BufferedBytes < LogOutput.SmallBatchBytes / 2;
                batch ??= isSmall ? LogOutput.CreateSmallBatch() : new LogBatch();
                isDrained = _machine.Step == ReaderStep.Read
                    && _lines.Fill(batch, progress.Labels, ended: false, _machine);
                if (_lines.Fault.Length > 0) throw new IOException(_lines.Fault);
            }
            while (isDrained && isReserved && connection.WaitToReadAsync().IsCompleted);
        }
        catch (IOException fault)
        {
            broken = new IOException($"the log stream of {progress.Id} was interrupted: {fault.Message}", fault);
        }
        catch (OperationCanceledException)
        {
            batch?.Dispose();
            throw;
        }

        if (isDrained) _lines.Trim(); // free the buffer, because the send may block
        if (batch is not null) await SendAsync(batch, cancel);
        if (broken is not null) throw broken;
    }

    private void Accept(int bytes, LogOpening opening)
    {
        if (!CheckClock(out var now)) return; // discard the data: the clock was set back, so lines may be missing
        if (bytes == 0) _machine.NoteResponseEnded();
        else _lines.Advance(bytes, now + opening.ServerAhead + UnixNanoseconds.PerSecond);
    }

    private async Task SendAsync(LogBatch batch, CancellationToken cancel)
    {
        var hasLines = batch.Count > 0;
        var began = Elapsed;
        _isQuiet = !_lines.HasMore && batch.BytesUsed <= QuietBytesMax;
        if (_lines.HasNew) ShowState();
        await output.SendAsync(batch, cancel);
        if (hasLines) _machine.NoteSent(Elapsed - began, Now);
        if (_lines.TakeComplaint() is { Length: > 0 } complaint) ReportComplaint(complaint);
        if (hasLines && progress.Id == context.OwnId) await Task.Delay(LogOutput.OwnPause, _time, cancel);
    }

    /// <summary>Waits for data, and takes the steps that become due in the meantime.</summary>
    private async ValueTask WaitAsync(LogConnection connection, LogProbe probe, CancellationToken cancel)
    {
        var data = connection.WaitToReadAsync();
        var failure = "";
        progress.IsReplacing = false;
        _machine.NoteWaiting(Elapsed);
        while (true)
        {
            await probe.WaitAsync(data, GetWait(connection));
            if (data.IsCompleted || !CheckClock(out _)) return;
            await output.ReleaseOverdueAsync(cancel);
            if (data.IsCompleted || Elapsed < _machine.DueAt) continue;
            var wasHealthy = _machine.IsHealthy;
            switch (_machine.TakeStep(Elapsed))
            {
                case ReaderStep.Replace or ReaderStep.SearchDamage: return;
                case ReaderStep.Abandon: throw new IOException(failure);
                case ReaderStep.Check: failure = await CheckAsync(data, probe, cancel); break;
            }

            if (!wasHealthy) ShowState();
        }
    }

    private TimeSpan GetWait(LogConnection connection)
    {
        var wait = _machine.DueAt - Elapsed;
        if (wait <= TimeSpan.Zero) return TimeSpan.Zero;
        if (output.HoldsLines) return ReleaseInterval;
        wait += TimeSpan.FromMilliseconds(1); // timers round down
        var needsClock = connection.Opening.Since > 0 && wait > 2 * ClockCheckInterval;
        return needsClock ? CommonPeriod.Rest(ClockCheckInterval, _time) : wait;
    }

    /// <summary>Checks the log with a separate request. The check is cancelled if the open connection receives
    /// data.</summary>
    /// <returns>The error message to report if the connection is abandoned.</returns>
    private async Task<string> CheckAsync(Task data, LogProbe probe, CancellationToken cancel)
    {
        try
        {
            var isPolling = _machine.State == ReaderState.Polling;
            if (await probe.CheckAsync(_lines.Place, isPolling, data, cancel) is not { } check) return "";
            _machine.NoteChecked(check, Elapsed);
            if (check != LogCheck.HasUnread) ShowState();
            return "the log stream has stalled";
        }
        catch (IOException fault)
        {
            var isTimeout = fault.InnerException is TimeoutException;
            _machine.NoteChecked(isTimeout ? LogCheck.TimedOut : LogCheck.Failed, Elapsed);
            return $"a check failed: {fault.Message}";
        }
    }

    private bool CheckClock(out long now)
    {
        // Read the monotonic clock first, so that a delay between the two reads does not look like a clock that was set
        // back.
        var elapsed = Elapsed;
        now = Now;
        return _machine.CheckClock(now, elapsed);
    }

    private void ShowState()
    {
        progress.IsPolling = _machine.State == ReaderState.Polling;
        if (_machine.IsHealthy) progress.NoteSuccess();
    }

    /// <summary>Finds the end of the log while the reader is behind, and records that lines up to there exist. It runs
    /// concurrently with the read loop, which may be blocked by the pipeline.</summary>
    private async Task<long> MeasureBacklogAsync(LogProbe probe, CancellationToken cancel)
    {
        var sent = output.Sent;
        context.Logs.NoteLine(progress.Id, sent.Latest);
        if (progress.IsPolling) return 0;
        var since = sent.Since(probe.Traits.IsTerminal, Now);
        // Request from the last known end of the log if that is later, because the server may scan all lines after
        // `since`.
        if (_knownEnd <= Now) since = Math.Max(since, _knownEnd - 1);
        _knownEnd = await probe.FindEndAsync(since, cancel);
        context.Logs.NoteLine(progress.Id, _knownEnd);
        return _knownEnd;
    }

    private void ReportComplaint(string complaint)
    {
        context.Host.Events.Log.Write(LogSeverity.Warn, context.Host.Id, "received data that is not a log line",
            new("container", progress.Name), new("id", progress.Id), new("said", complaint));
        progress.LastError = complaint;
        Error = complaint;
    }
}
