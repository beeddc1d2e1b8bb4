using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>Whether a producer's batch may be passed to librdkafka.</summary>
internal enum Admission
{
    Granted,

    /// <summary>The batch fits once the batches that were fetched before it have been read.</summary>
    Later,

    /// <summary>The batch does not fit, even without other batches.</summary>
    TooLarge,
}

/// <summary>Accounts for the memory of the batches that one consumer has fetched and not yet read.
/// Thread-safe.</summary>
/// <remarks>librdkafka does not say when it frees a response. But it sends a broker's next fetch only after it has
/// parsed the last response, and while its queue is short. The response is gone once those messages are read.</remarks>
/// <param name="shared">The memory of all consumers. It is also their lock.</param>
internal sealed class FetchedMemory(KeptMemory shared, TimeProvider time)
{
    /// <summary>librdkafka fetches only while its queue has fewer messages.</summary>
    public const int QueuedMessagesMax = 20_000;

    /// <summary>Enough for a fetch response of 4 MiB with compressed log lines.</summary>
    private const int ShareBytesMax = 128 * 1024 * 1024;

    /// <summary>A response counts as parsed after this time, because no fetch follows it if its partitions are paused
    /// or revoked.</summary>
    private static readonly TimeSpan ParsedAfter = TimeSpan.FromSeconds(10);

    private readonly List<QueuedResponse> _responses = [];

    /// <summary>Responses wait above this size, and are cut at twice this size. That leaves half of the room to other
    /// components, unless a single batch needs it.</summary>
    private readonly long _shareBytes = Math.Min(shared.Room.BytesMax / 4, ShareBytesMax);

    private TaskCompletionSource? _freed;
    private bool _hasPostponed;
    private long _bytes;
    private long _messagesRead;
    private long _untrimmedBytes;

    public HeapRoom Room => shared.Room;

    /// <summary>Whether further responses wait until this consumer has read its queue.</summary>
    public bool IsFull
    {
        get
        {
            lock (shared) return _bytes >= _shareBytes || (_hasPostponed && _bytes > 0);
        }
    }

    /// <summary>Waits while <see cref="IsFull"/> is true, or after a batch was postponed, but no longer than the
    /// timeout. Other consumers give no signal when they free memory.</summary>
    public async ValueTask WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        Task freed;
        lock (shared)
        {
            if (!IsFull && !_hasPostponed) return;
            _freed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            freed = _freed.Task;
        }

        await freed.WaitAsync(timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (shared) _hasPostponed = false;
    }

    /// <summary>Raises the reservation of one batch. Nothing changes unless that is granted.</summary>
    /// <param name="reserved">What the batch has already.</param>
    public Admission Reserve(long reserved, long wanted)
    {
        lock (shared)
        {
            if (wanted > shared.BytesMax) return Admission.TooLarge;
            var isOverShare = reserved == 0 && _bytes >= 2 * _shareBytes;
            if (isOverShare || !shared.TryResize(shared.Bytes + wanted - reserved))
            {
                _hasPostponed = true;
                return Admission.Later;
            }

            _bytes += wanted - reserved;
            return Admission.Granted;
        }
    }

    /// <summary>Frees a reservation whose data librdkafka does not have.</summary>
    public void Free(long bytes)
    {
        lock (shared)
        {
            shared.Resize(shared.Bytes - bytes);
            _bytes -= bytes;
        }
    }

    /// <summary>Returns the most that one batch can get, and the memory limit for a batch of the given size.</summary>
    public (long BytesMax, long MemoryLimit) DescribeLimit(long bytes)
    {
        lock (shared) return (shared.BytesMax, HeapRoom.GetMemoryLimitFor(shared.OtherBytes + bytes));
    }

    /// <summary>Takes over the reservations of a response that is passed to librdkafka.</summary>
    /// <param name="connection">Identifies the response for <see cref="NoteFetch"/>.</param>
    public void Enqueue(object connection, long bytes)
    {
        if (bytes == 0) return;
        lock (shared) _responses.Add(new QueuedResponse(connection, bytes, time.GetTimestamp()));
    }

    /// <summary>Notes that librdkafka has sent a new fetch request.</summary>
    public void NoteFetch(object connection)
    {
        lock (shared)
        {
            foreach (var response in _responses)
                if (response.Connection == connection) MarkParsed(response);
        }
    }

    /// <summary>Counts a message that has left librdkafka's queue. Only the member's thread calls this.</summary>
    public void CountMessage() => Volatile.Write(ref _messagesRead, _messagesRead + 1);

    /// <summary>Frees the responses whose messages have all been read. Only the member's thread calls this.</summary>
    /// <param name="isQueueEmpty">Whether a poll has just returned nothing.</param>
    public void Release(bool isQueueEmpty)
    {
        lock (shared)
        {
            for (var i = _responses.Count - 1; i >= 0; i--)
            {
                var response = _responses[i];
                if (time.GetElapsedTime(response.Timestamp) >= ParsedAfter) MarkParsed(response);
                if (response.ReadAt is null || (!isQueueEmpty && _messagesRead < response.ReadAt)) continue;
                _responses.RemoveAt(i);
                Free(response.Bytes);
                _untrimmedBytes += response.Bytes;
                _hasPostponed = false;
            }

            if (_untrimmedBytes >= _shareBytes)
            {
                // glibc keeps freed messages for the thread of their broker, where other brokers cannot use them.
                _ = LibC.TrimAllocator(0);
                _untrimmedBytes = 0;
            }

            if (_freed is null || IsFull || _hasPostponed) return;
            _freed.SetResult();
            _freed = null;
        }
    }

    /// <summary>Frees everything, after the consumer and its connections have ended.</summary>
    public void Clear()
    {
        lock (shared)
        {
            _responses.Clear();
            Free(_bytes);
        }
    }

    private void MarkParsed(QueuedResponse response) =>
        response.ReadAt ??= Volatile.Read(ref _messagesRead) + QueuedMessagesMax;

    private sealed record QueuedResponse(object Connection, long Bytes, long Timestamp)
    {
        /// <summary>The count of read messages at which the response has left the queue. Null until it is
        /// parsed.</summary>
        public long? ReadAt { get; set; }
    }
}
