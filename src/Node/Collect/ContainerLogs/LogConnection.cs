using Weir.Protocol.Docker;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Describes the request that opened a log. Times are Unix nanoseconds on the server's clock.</summary>
/// <param name="Since">The time from which lines were requested.</param>
/// <param name="RequestedAt">When the request was sent. The server opens all existing log files for the request, so it
/// skips no file with lines up to this time.</param>
/// <param name="AnsweredAt">When the response began. Lines written after this time are streamed live.</param>
/// <param name="ServerAhead">How far the server's clock is ahead of ours, or 0 if it is not. The value comes from the
/// <c>Date</c> header, which has whole seconds, so the real difference can be a second more.</param>
internal sealed record LogOpening(long Since, long RequestedAt, long AnsweredAt, long ServerAhead)
{
    /// <summary>The timestamp of the log's last line before the request, or 0 if it is unknown.</summary>
    public long End { get; init; }

    /// <summary>Whether the response starts after a damaged record, which <see cref="DamageSearch"/> has
    /// located.</summary>
    public bool IsAfterDamage { get; init; }
}

/// <summary>One open response with a container's log. Disposing it ends a pending read.</summary>
internal sealed class LogConnection(
    HttpResponseMessage answer, Stream body, LogFormat format, LogOpening opening, CancellationToken cancel)
    : IDisposable
{
    private const int FrameHeaderBytes = 8;

    /// <summary>The bytes to peek at the start of a response: enough for a frame's header and a timestamp.</summary>
    private const int HeadBytes = 48;

    private readonly CancellationTokenSource _closed = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private Memory<byte> _head;
    private Task? _ready;

    public LogFormat Format => format;

    public LogOpening Opening { get; set; } = opening;

    /// <summary>The timestamp of the first line, which <see cref="PeekAsync"/> sets. It is 0 if the response does not
    /// begin with a line.</summary>
    public long FirstTimestamp { get; private set; }

    public bool BeginsWithStderr { get; private set; }

    /// <summary>Completes when data can be read without waiting. It needs no buffer, which saves memory because most
    /// containers are quiet.</summary>
    public Task WaitToReadAsync() => _ready ??= _head.IsEmpty
        ? body.ReadAsync(Memory<byte>.Empty, _closed.Token).AsTask() : Task.CompletedTask;

    /// <returns>The number of bytes read, or 0 at the end of the response.</returns>
    /// <exception cref="IOException">The connection broke.</exception>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        await WaitToReadAsync();
        _ready = null;
        if (_head.IsEmpty) return await body.ReadAsync(buffer, _closed.Token);
        var length = _head.Length;
        _head.CopyTo(buffer);
        _head = default;
        return length;
    }

    /// <summary>Before the first read, finds <see cref="FirstTimestamp"/>.</summary>
    public async Task PeekAsync()
    {
        var head = new byte[HeadBytes];
        var start = format.IsRaw ? 0 : FrameHeaderBytes;
        while (FirstTimestamp == 0 && _head.Length < HeadBytes)
        {
            var read = await body.ReadAsync(head.AsMemory(_head.Length), _closed.Token);
            if (read == 0) return;
            _head = head.AsMemory(0, _head.Length + read);
            BeginsWithStderr = !format.IsRaw && head[0] == (byte)DockerStream.Stderr;
            if (_head.Length > start && DockerPiece.ReadTimestamp(_head.Span[start..], out var first) > 0)
                FirstTimestamp = first;
        }
    }

    public void Dispose()
    {
        _closed.Cancel();
        body.Dispose();
        answer.Dispose();
        _closed.Dispose();
    }
}
