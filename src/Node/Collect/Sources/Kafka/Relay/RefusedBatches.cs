using Confluent.Kafka;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>A producer's batch that does not fit into the memory.</summary>
/// <param name="NextOffset">The offset after its last message.</param>
/// <param name="Bytes">The memory that it needs.</param>
internal sealed record RefusedBatch(long NextOffset, long Bytes);

/// <summary>Gives each refused batch an error code of its own. Thread-safe.</summary>
/// <remarks>A fetch response has only the id of a topic. librdkafka reports an unknown error code with the topic's
/// name, the partition and the offset, so the code ties them to the batch.</remarks>
internal sealed class RefusedBatches
{
    /// <summary>Kafka's own codes are below 200.</summary>
    private const int FirstCode = 20_000;

    /// <summary>Far more refusals than can wait in librdkafka's queue. Then the codes are used again.</summary>
    private const int CodesMax = 10_000;

    private readonly Dictionary<int, RefusedBatch> _byCode = [];
    private int _next;

    /// <returns>The error code for the batch's partition.</returns>
    public short Add(RefusedBatch batch)
    {
        lock (_byCode)
        {
            var code = FirstCode + _next;
            _next = (_next + 1) % CodesMax;
            _byCode[code] = batch;
            return (short)code;
        }
    }

    /// <returns>Null for any other error.</returns>
    public RefusedBatch? Take(ErrorCode code)
    {
        lock (_byCode) return _byCode.Remove((int)code, out var batch) ? batch : null;
    }
}
