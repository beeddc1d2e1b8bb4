using Weir.Node.OperatingSystem.Sockets;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Syslog;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Reads one sender's connection. It reads more only after the pipeline has accepted the previous
/// lines.</summary>
/// <param name="stream">The <paramref name="socket"/>, or TLS on top of it.</param>
internal sealed class SyslogConnection(
    SyslogContext context, SenderSocket sender, ConnectionBacklog backlog, PacedSocketStream socket, Stream stream,
    SyslogPeer peer, Func<SyslogForm> form)
{
    /// <summary>Bytes read at once from a busy connection, if the memory budget has room.</summary>
    private const int ReadBytes = 64 * 1024;

    /// <summary>The memory reserved for a large read: its buffer and its batch.</summary>
    private const int ReadMemoryBytes = 6 * ReadBytes;

    private const int LineBytesTypical = 128;

    /// <summary>Maximum bytes read from a connection after a stop, so that a sender that never pauses cannot delay the
    /// stop.</summary>
    private const int LastBytesMax = 4 * 1024 * 1024;

    /// <summary>How long the beginning of a message waits for its end on a connection that stays open.</summary>
    private static readonly TimeSpan UnfinishedWait = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);
    private static readonly Task<int> Nothing = Task.FromResult(0);

    private readonly SyslogLines _lines = new(context.Host, form);
    private readonly ListenerOptions _options = form().Options;
    private readonly MemoryReservation _memory = new(context.Host.Events.Memory.GetAccount(context.Host.Id));
    private SyslogFrames _frames = new(form().Options.MessageBytes, form().Options.Delimiter);
    private byte[] _buffer = [];
    private int _filled;
    private int _readAt; // where the last read puts its bytes
    private bool _isBusy; // the last read filled the buffer

    /// <summary>Runs until the sender closes the connection, or is silent for too long.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var inlet = new FanOut(context.ForwardTo) { Source = context.Host };
        using var handOver = new HandOverTime(cancel);
        var reading = Nothing;
        try
        {
            do
            {
                Append(await reading);
                reading = Nothing;
                await SendAsync(atEnd: false, inlet, handOver.Token);
                // A stop does not cancel the read: ReadLastAsync needs its data, and TLS cannot go on after a
                // cancellation.
                reading = stream.ReadAsync(PrepareRead(), CancellationToken.None).AsTask();
            }
            while (await WaitAsync(reading, inlet, handOver.Token, cancel) && await reading > 0);
        }
        finally
        {
            try
            {
                if (cancel.IsCancellationRequested) await ReadLastAsync(reading, inlet, handOver.Token);
                await stream.DisposeAsync();
                await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var read = !cancel.IsCancellationRequested && reading.IsCompletedSuccessfully ? reading.Result : 0;
                await EndAsync(read, inlet, handOver.Token);
                BufferPool.Return(_buffer);
            }
            finally
            {
                _memory.Release();
            }
        }
    }

    /// <summary>Sizes the buffer for the next read. Only a busy connection gets a large one.</summary>
    private Memory<byte> PrepareRead()
    {
        var isLarge = _isBusy && _memory.TryResize(ReadMemoryBytes, isOptional: true);
        if (!isLarge) _memory.Release();
        var bytes = _filled + (isLarge ? ReadBytes : SourceMemory.UnreservedReadBytes);
        if (_buffer.Length < bytes || _buffer.Length > 2 * bytes)
        {
            var resized = BufferPool.Rent(bytes);
            _buffer.AsSpan(0, _filled).CopyTo(resized);
            BufferPool.Return(_buffer);
            _buffer = resized;
        }

        _readAt = _filled;
        return _buffer.AsMemory(_readAt);
    }

    /// <summary>Adds the result of a read to the bytes that wait in the buffer.</summary>
    private void Append(int read)
    {
        // The bytes before the read are gone if they were sent as an unfinished message while it was pending.
        if (_readAt != _filled) _buffer.AsSpan(_readAt, read).CopyTo(_buffer.AsSpan(_filled));
        _filled += read;
        if (read > 0) sender.NoteData();
    }

    /// <returns>False if the connection has been idle for longer than <c>idle_timeout</c>.</returns>
    private async ValueTask<bool> WaitAsync(
        Task reading, FanOut inlet, CancellationToken handOver, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        sender.NoteWaiting();
        var since = context.Host.Time.GetTimestamp();
        while (!reading.IsCompleted)
        {
            var timeout = form().Options.IdleTimeout;
            var closes = timeout > TimeSpan.Zero;
            var left = (closes ? timeout : UnfinishedWait) - context.Host.Time.GetElapsedTime(since);
            if (!closes && _filled == 0)
            {
                left = TimeSpan.MaxValue;
            }
            else if (left <= TimeSpan.Zero)
            {
                if (socket.HasData || reading.IsCompleted)
                {
                    left = ReleaseInterval; // not idle: data arrived while reading was paused
                }
                else if (closes)
                {
                    context.Metrics.ClosedForIdleness.Increment();
                    return false;
                }
                else
                {
                    await SendAsync(atEnd: true, inlet, handOver);
                    _frames = new SyslogFrames(_options.MessageBytes, _options.Delimiter);
                    continue;
                }
            }

            var isHolding = inlet.HoldsLines;
            if (isHolding && ReleaseInterval < left) left = ReleaseInterval;
            var wait = left == TimeSpan.MaxValue ? Timeout.InfiniteTimeSpan : left;
            await reading.WaitAsync(wait, context.Host.Time, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
            if (isHolding && !reading.IsCompleted) await inlet.ReleaseAsync(ending: false, cancel);
        }

        return true;
    }

    /// <summary>At a stop, reads the data that has already arrived, because the sender will not resend it.</summary>
    private async Task ReadLastAsync(Task<int> reading, FanOut inlet, CancellationToken cancel)
    {
        socket.StopWaiting();
        try
        {
            var read = await reading;
            for (var all = 0; ; all += read)
            {
                Append(read);
                await SendAsync(atEnd: false, inlet, cancel);
                if (all >= LastBytesMax) return;
                read = await stream.ReadAsync(PrepareRead(), cancel);
                if (read == 0) return;
            }
        }
        catch (IOException)
        {
            // Nothing more can be read: the sender has disconnected, or a TLS record is incomplete.
        }
    }

    /// <summary>Sends the remaining bytes even if their message is incomplete, because the sender will not resend
    /// them.</summary>
    private async Task EndAsync(int read, FanOut inlet, CancellationToken cancel)
    {
        Append(read);
        await SendAsync(atEnd: true, inlet, cancel);
        await inlet.ReleaseAsync(ending: true, cancel);
    }

    private async ValueTask SendAsync(bool atEnd, FanOut inlet, CancellationToken cancel)
    {
        if (_filled == 0) return;
        _isBusy = _filled == _buffer.Length;
        LogBatch? batch = new(_filled, 1 + _filled / LineBytesTypical) { Losses = context.Metrics };
        try
        {
            _lines.Begin();
            _lines.Now = context.ReserveTimestamps(_filled);
            var consumed = SyslogStream.Take(_frames, _lines, batch, peer, _buffer.AsSpan(0, _filled), atEnd);
            _buffer.AsSpan(consumed, _filled - consumed).CopyTo(_buffer);
            _filled -= consumed;
            context.Metrics.Add(_lines.TakeCounts());
            if (batch.Count == 0) return;
            var filled = batch;
            batch = null;
            backlog.BeginSend(consumed);
            await inlet.SendAsync(filled, cancel);
            backlog.EndSend();
        }
        finally
        {
            batch?.Dispose();
        }
    }
}
