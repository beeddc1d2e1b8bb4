using System.Buffers.Binary;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>Copies one fetch response, and ends each partition's data before the first batch that does not fit into
/// the memory. librdkafka then fetches that batch again, as it does when a broker ends the data there.</summary>
/// <seealso href="https://kafka.apache.org/protocol#The_Messages_Fetch"/>
internal sealed class FetchFilter(FrameCopy frame, int version, FetchedMemory memory, RefusedBatches refused)
{
    /// <summary>The first version with varint lengths and tagged fields.</summary>
    public const int FlexibleVersion = 12;

    /// <summary>A batch is in this copy and in librdkafka's.</summary>
    private const int Copies = 2;

    /// <summary>A larger batch is refused without decompressing the rest, unless the room is larger.</summary>
    private const long MeasuredBytesMax = 1024 * 1024 * 1024;

    /// <summary>The memory that is reserved for the copied batches. The caller must free it, even after an
    /// exception.</summary>
    public long ReservedBytes { get; private set; }

    /// <exception cref="InvalidDataException">The response is malformed.</exception>
    public async ValueTask CopyAsync()
    {
        await frame.CopyTagsAsync();
        if (version >= 1) await frame.CopyAsync(4); // throttle time
        if (version >= 7) await frame.CopyAsync(2 + 4); // error code and session
        for (var topics = await frame.CopyLengthAsync(); topics > 0; topics--)
        {
            if (version >= 13) await frame.CopyAsync(16); // the topic's id
            else await frame.CopyAsync(await frame.CopyLengthAsync(sizeof(short))); // its name
            for (var partitions = await frame.CopyLengthAsync(); partitions > 0; partitions--)
                await CopyPartitionAsync();
            await frame.CopyTagsAsync();
        }

        await frame.CopyAsync(frame.Unread);
    }

    private async ValueTask CopyPartitionAsync()
    {
        var start = frame.Length;
        await frame.CopyAsync(4 + 2 + 8); // index, error code and high watermark
        if (version >= 4)
        {
            await frame.CopyAsync(version >= 5 ? 8 + 8 : 8); // last stable offset and log start offset
            for (var aborted = await frame.CopyLengthAsync(); aborted > 0; aborted--)
            {
                await frame.CopyAsync(8 + 8); // producer and first offset
                await frame.CopyTagsAsync();
            }
        }

        if (version >= 11) await frame.CopyAsync(4); // preferred replica
        await CopyRecordsAsync(start);
        await frame.CopyTagsAsync();
    }

    private async ValueTask CopyRecordsAsync(int partitionStart)
    {
        var lengthStart = frame.Length;
        var unread = await frame.CopyLengthAsync();
        var recordsStart = frame.Length;
        while (unread > 0)
        {
            var batchStart = frame.Length;
            var unreadInFrame = frame.Unread;
            var (admission, bytes) = await CopyBatchAsync(unread);
            unread -= unreadInFrame - frame.Unread;
            if (admission == Admission.Granted) continue;

            // The batches before a refused one are delivered first, so that the error has the right offset.
            var isFirst = batchStart == recordsStart;
            if (admission == Admission.TooLarge && isFirst) Refuse(partitionStart, batchStart, bytes);
            frame.Length = batchStart;
            frame.SetLength(lengthStart..recordsStart, batchStart - recordsStart);
            await frame.SkipAsync(unread);
            return;
        }
    }

    /// <summary>Copies the next batch, or only its header if even its compressed form does not fit.</summary>
    /// <param name="unread">What remains of the partition's data. A broker can end it within a batch.</param>
    /// <returns>Also the memory that the batch needs, as far as it is known.</returns>
    private async ValueTask<(Admission Admission, long Bytes)> CopyBatchAsync(int unread)
    {
        var start = frame.Length;
        await frame.CopyAsync(Math.Min(unread, RecordBatch.PrefixBytes));
        var size = (int)Math.Min(RecordBatch.GetSize(frame.GetFrom(start).Span), unread);
        await frame.CopyAsync(Math.Min(size, RecordBatch.HeaderBytes) - (frame.Length - start));

        var compressed = (long)Copies * size;
        var admission = memory.Reserve(0, compressed);
        if (admission != Admission.Granted) return (admission, compressed);
        ReservedBytes += compressed;
        await frame.CopyAsync(size - (frame.Length - start));

        var contents = RecordBatch.Measure(frame.GetFrom(start).Span, Math.Max(memory.Room.BytesMax, MeasuredBytesMax));
        var parsed = (long)(contents.DecompressedBytes * MemoryCosts.DecompressedByte)
            + contents.Messages * MemoryCosts.FetchedMessage;
        admission = memory.Reserve(compressed, compressed + parsed);
        if (admission == Admission.Granted) ReservedBytes += parsed;
        else
        {
            memory.Free(compressed);
            ReservedBytes -= compressed;
        }

        return (admission, compressed + parsed);
    }

    private void Refuse(int partitionStart, int batchStart, long bytes)
    {
        var errorCode = refused.Add(new RefusedBatch(RecordBatch.GetNextOffset(frame.GetFrom(batchStart).Span), bytes));
        BinaryPrimitives.WriteInt16BigEndian(frame.GetFrom(partitionStart + sizeof(int)).Span, errorCode);
    }
}
