using System.Buffers;
using System.Collections.Concurrent;
using Weir.Protocol.Collections;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Pushes by remote write 2.0. The spool stores data in the 1.0 format, whose requests can be concatenated, so
/// each push is decompressed, converted to 2.0 and compressed again.</summary>
/// <seealso href="docs/decisions/0024-samples.md"/>
public sealed class SymbolPushClient(IPushClient next) : IPushClient
{
    private readonly ConcurrentBag<Encoder> _idle = []; // grows to the number of concurrent pushes

    public ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null) => PushAgainAsync(body, tenant, attempts: 0, cancel, mayLeave);

    /// <inheritdoc/>
    public async ValueTask<PushAnswer> PushAgainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, int attempts, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        // Send the padded probe request unconverted, because the conversion would drop its padding.
        if (ReferenceEquals(body, PaddedPush.Pieces)) return await next.PushAsync(body, tenant, cancel, mayLeave);
        if (!_idle.TryTake(out var encoder)) encoder = new Encoder();
        try
        {
            var block = encoder.Encode(body, out var fault);
            if (fault.Length > 0)
                return new(PushOutcome.Answered, 400, default, $"it cannot be encoded for remote write 2.0: {fault}");
            return await next.PushAgainAsync([block], tenant, attempts, cancel, mayLeave);
        }
        finally
        {
            _idle.Add(encoder);
        }
    }

    public void Dispose() => next.Dispose();

    private sealed class Encoder
    {
        private readonly SnappyEncoder _snappy = new();
        private readonly SymbolRequestWriter _writer = new();
        private readonly FieldBuffer _request = new();
        private byte[] _block = [];

        /// <returns>The compressed 2.0 request. The memory is valid until the next call.</returns>
        public ReadOnlyMemory<byte> Encode(IReadOnlyList<ReadOnlyMemory<byte>> body, out string fault)
        {
            var joined = new ArrayBufferWriter<byte>(body.Sum(piece => piece.Length));
            foreach (var piece in body) joined.Write(piece.Span);
            fault = "a damaged block";
            if (!SnappyDecoder.TryGetUncompressedLength(joined.WrittenSpan, out var length)) return default;
            var plain = BufferPool.Rent(length);
            try
            {
                if (!SnappyDecoder.TryDecompress(joined.WrittenSpan, plain, out _)
                    || !_writer.TryConvert(plain.AsSpan(0, length), _request, out fault)) return default;
            }
            finally
            {
                BufferPool.Return(plain);
            }

            var needed = SnappyEncoder.MaxCompressedLength(_request.Written.Length);
            if (_block.Length < needed) _block = new byte[needed];
            return _block.AsMemory(0, _snappy.Compress(_request.Written, _block));
        }
    }
}
