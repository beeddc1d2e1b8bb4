using Docker.DotNet.Models;

namespace Weir.Node.Docker;

/// <summary>Gives the events of Docker.DotNet backpressure and a limit of size. The library reports them by a call
/// that cannot wait, so those of one read are handed on before it may read again.</summary>
/// <param name="take">Gets each event, in order. The engine's stream is not read meanwhile.</param>
internal sealed class EventPace(Func<Message, CancellationToken, ValueTask> take) : IProgress<Message>
{
    /// <summary>An event carries the labels of its container.</summary>
    public const int EventBytesMax = 1024 * 1024;

    private readonly Queue<Message> _reported = new();
    private int _bytesSinceEvent;

    public void Report(Message value)
    {
        _bytesSinceEvent = 0;
        if (value is not null) _reported.Enqueue(value);
    }

    /// <param name="body">Owned.</param>
    public Stream Wrap(Stream body) => new PacedStream(this, body);

    public async ValueTask HandOnAsync(CancellationToken cancel)
    {
        while (_reported.TryDequeue(out var change)) await take(change, cancel);
    }

    private async ValueTask<int> ReadAsync(Stream body, Memory<byte> buffer, CancellationToken cancel)
    {
        await HandOnAsync(cancel);
        if (_bytesSinceEvent > EventBytesMax)
            throw new DockerException($"GET /events: an event is longer than {EventBytesMax} bytes");
        var read = await body.ReadAsync(buffer, cancel);
        _bytesSinceEvent += read;
        return read;
    }

    private sealed class PacedStream(EventPace pace, Stream body) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel = default) =>
            pace.ReadAsync(body, buffer, cancel);

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancel) =>
            ReadAsync(buffer.AsMemory(offset, count), cancel).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush()
        {
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing) body.Dispose();
            base.Dispose(disposing);
        }
    }
}
