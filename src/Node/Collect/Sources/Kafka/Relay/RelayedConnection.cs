using System.Buffers.Binary;
using System.Collections.Concurrent;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>Passes requests from librdkafka to one broker, and responses back. Only fetch responses can
/// change.</summary>
/// <param name="waitMax">The longest that a fetch response waits for memory. Other responses wait behind it.</param>
internal sealed class RelayedConnection(
    Stream library, Stream broker, FetchedMemory memory, TimeSpan waitMax, RefusedBatches refused)
{
    private const short FetchKey = 1;

    /// <summary>The size, the API key, its version and the correlation id.</summary>
    private const int RequestHeaderBytes = 12;

    private const int BufferBytes = 16 * 1024;

    /// <summary>The version of each unanswered fetch request, by its correlation id.</summary>
    private readonly ConcurrentDictionary<int, short> _fetches = new();

    /// <summary>Runs until either side fails or closes, and throws the exception that shows it.</summary>
    /// <exception cref="EndOfStreamException">One side has closed the connection.</exception>
    /// <exception cref="InvalidDataException">A fetch response is malformed.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] directions = [PassRequestsAsync(end.Token), PassResponsesAsync(end.Token)];
        var first = await Task.WhenAny(directions);
        await end.CancelAsync();
        await Task.WhenAll(directions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private async Task PassRequestsAsync(CancellationToken cancel)
    {
        var buffer = new byte[BufferBytes];
        var requests = new BufferedStream(library);
        while (true)
        {
            var (filled, unread) = await ReadHeaderAsync(requests, buffer.AsMemory(0, RequestHeaderBytes), cancel);
            if (filled == RequestHeaderBytes && BinaryPrimitives.ReadInt16BigEndian(buffer.AsSpan(4)) == FetchKey)
            {
                var version = BinaryPrimitives.ReadInt16BigEndian(buffer.AsSpan(6));
                _fetches[BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(8))] = version;
                memory.NoteFetch(this);
            }

            await PassAsync(requests, broker, buffer, filled, unread, cancel);
        }
    }

    private async Task PassResponsesAsync(CancellationToken cancel)
    {
        var buffer = new byte[BufferBytes];
        var responses = new BufferedStream(broker, BufferBytes);
        while (true)
        {
            var (filled, unread) = await ReadHeaderAsync(responses, buffer.AsMemory(0, FrameCopy.HeaderBytes), cancel);
            var correlationId = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(4));
            if (filled == FrameCopy.HeaderBytes && _fetches.TryRemove(correlationId, out var version))
            {
                using var frame = new FrameCopy(responses, unread, version >= FetchFilter.FlexibleVersion, cancel);
                await FilterAsync(frame, version, cancel);
                await library.WriteAsync(frame.Finish(correlationId), cancel);
            }
            else await PassAsync(responses, library, buffer, filled, unread, cancel);
        }
    }

    private async ValueTask FilterAsync(FrameCopy frame, int version, CancellationToken cancel)
    {
        await memory.WaitAsync(waitMax, cancel);
        var filter = new FetchFilter(frame, version, memory, refused);
        try
        {
            await filter.CopyAsync();
        }
        finally
        {
            memory.Enqueue(this, filter.ReservedBytes); // without a further fetch, it expires
        }
    }

    /// <summary>Reads the size of the next frame, and as much of a header as the frame has. The SASL frames of brokers
    /// before Kafka 1.0 have no header.</summary>
    /// <returns>The bytes that were read, and those that remain of the frame.</returns>
    private static async ValueTask<(int Filled, int Unread)> ReadHeaderAsync(
        Stream from, Memory<byte> header, CancellationToken cancel)
    {
        await from.ReadExactlyAsync(header[..sizeof(int)], cancel);
        var size = Math.Max(BinaryPrimitives.ReadInt32BigEndian(header.Span), 0);
        var rest = Math.Min(size, header.Length - sizeof(int));
        await from.ReadExactlyAsync(header.Slice(sizeof(int), rest), cancel);
        return (sizeof(int) + rest, size - rest);
    }

    /// <summary>Passes on a frame whose beginning is in the buffer.</summary>
    private static async ValueTask PassAsync(
        Stream from, Stream to, byte[] buffer, int filled, int unread, CancellationToken cancel)
    {
        do
        {
            var count = Math.Min(unread, buffer.Length - filled);
            await from.ReadExactlyAsync(buffer.AsMemory(filled, count), cancel);
            await to.WriteAsync(buffer.AsMemory(0, filled + count), cancel);
            unread -= count;
            filled = 0;
        }
        while (unread > 0);
    }
}
