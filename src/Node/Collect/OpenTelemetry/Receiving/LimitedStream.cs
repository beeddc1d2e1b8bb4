using Weir.Node.OperatingSystem;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>A stream that ends after the next <paramref name="length"/> bytes of another stream.</summary>
internal sealed class LimitedStream(Stream source, long length) : SequentialStream
{
    private long _left = length;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left == 0) return 0;
        var read = await source.ReadAsync(buffer.Length > _left ? buffer[..(int)_left] : buffer, cancellationToken);
        _left -= read;
        return read;
    }

    public override Task<int> ReadAsync(
        byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
