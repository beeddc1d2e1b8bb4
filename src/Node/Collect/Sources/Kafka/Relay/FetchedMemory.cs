using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>Whether a producer's batch may be passed to librdkafka.</summary>
internal enum Admission
{
    Granted,

    /// <summary>The batch fits once librdkafka's queue has been read.</summary>
    Later,

    /// <summary>The batch does not fit, even with an empty queue.</summary>
    TooLarge,
}

/// <summary>Accounts for the memory of the batches that one consumer has fetched and not yet read.
/// Thread-safe.</summary>
/// <remarks>librdkafka does not say when it frees a response. But it sends a broker's next fetch only after it has
/// parsed the last response, and while its queue is short. The response is gone once those messages are read.</remarks>
internal sealed class FetchedMemory(HeapRoom room, TimeProvider time)
{
    /// <summary>librdkafka fetches only while its queue has fewer messages.</summary>
    public const int QueuedMessagesMax = 20_000;

    /// <summary>Enough for the largest batch of a producer with default settings: 1 MB in 10,000 messages.</summary>
    private const int GuaranteedBytes = 8 * 1024 * 1024;

    /// <summary>Enough for a fetch response of 4 MiB with compressed log lines.</summary>
    private const int ShareBytesMax = 128 * 1024 * 1024;

    /// <summary>A response counts as parsed after this time, because no fetch follows it if its partitions are paused
    /// or revoked.</summary>
    private static readonly TimeSpan ParsedAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly KeptMemory _kept = new(room, GuaranteedBytes);
    private readonly List<QueuedResponse> _responses = [];

    /// <summary>Responses wait above this size, and are cut at twice this size. That leaves half of the room to other
    /// components, unless a single batch needs it.</summary>
    private readonly long _shareBytes = Math.Min(room.BytesMax / 4, ShareBytesMax);

    private TaskCompletionSource? _freed;
    private bool _hasPostponed;
    private long _messagesRead;
    private long _untrimmedBytes;

    public HeapRoom Room => room;

    /// <summary>Whether further responses should wait.</summary>
    public bool IsFull
    {
        get
        {
            lock (_gate) return _kept.Bytes >= _shareBytes || (_hasPostponed && _kept.Bytes > 0);
        }
    }

    /// <summary>Waits while <see cref="IsFull"/> is true, but no longer than the timeout.</summary>
    public async ValueTask WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        Task freed;
        lock (_gate)
        {
            if (!IsFull) return;
            _freed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            freed = _freed.Task;
        }

        await freed.WaitAsync(timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Raises the reservation of one batch. Nothing changes unless that is granted.</summary>
    /// <param name="reserved">What the batch has already.</param>
    public Admission Reserve(long reserved, long wanted)
    {
        lock (_gate)
        {
            if (wanted > Math.Max(room.BytesMax - GetOthersBytes(), GuaranteedBytes)) return Admission.TooLarge;
            var isOverShare = reserved == 0 && _kept.Bytes >= 2 * _shareBytes;
            if (!isOverShare && _kept.TryResize(_kept.Bytes - reserved + wanted)) return Admission.Granted;
            _hasPostponed = true;
            return Admission.Later;
        }
    }

    /// <summary>Frees a reservation whose data librdkafka does not get.</summary>
    public void Free(long bytes)
    {
        lock (_gate) _kept.Resize(_kept.Bytes - bytes);
    }

    /// <summary>Returns the memory limit with which a batch of this size would be granted.</summary>
    public long GetMemoryLimitFor(long bytes)
    {
        lock (_gate) return HeapRoom.GetMemoryLimitFor(GetOthersBytes() + bytes);
    }

    /// <summary>Takes over the reservations of a response that is passed to librdkafka.</summary>
    /// <param name="connection">Identifies the response for <see cref="NoteFetch"/>.</param>
    public void Enqueue(object connection, long bytes)
    {
        if (bytes == 0) return;
        lock (_gate) _responses.Add(new QueuedResponse(connection, bytes, time.GetTimestamp()));
    }

    /// <summary>Notes that librdkafka has sent a new fetch request.</summary>
    public void NoteFetch(object connection)
    {
        lock (_gate)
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
        lock (_gate)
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

            if (_freed is null || IsFull) return;
            _freed.SetResult();
            _freed = null;
        }
    }

    /// <summary>Frees everything, after the consumer and its connections have ended.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _responses.Clear();
            _kept.Resize(0);
        }
    }

    private long GetOthersBytes() => room.KeptBytes - _kept.Bytes;

    private void MarkParsed(QueuedResponse response) =>
        response.ReadAt ??= Volatile.Read(ref _messagesRead) + QueuedMessagesMax;

    private sealed record QueuedResponse(object Connection, long Bytes, long Timestamp)
    {
        /// <summary>The count of read messages at which the response has left the queue. Null until it is
        /// parsed.</summary>
        public long? ReadAt { get; set; }
    }
}
