using System.Runtime.CompilerServices;
using Confluent.Kafka;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Asks the brokers for all topics, through a consumer's own connections.</summary>
/// <remarks>Confluent.Kafka publishes this call only on its admin client, which runs a polling thread, and whose code
/// costs every node memory in the native build. This class calls the same internal method.</remarks>
internal static class TopicListing
{
    private const string ClientHandle = "Confluent.Kafka.Impl.SafeKafkaHandle, Confluent.Kafka";
    private const string TopicHandle = "Confluent.Kafka.Impl.SafeTopicHandle, Confluent.Kafka";

    /// <exception cref="KafkaException">No broker responded in time.</exception>
    public static List<TopicMetadata> Request(IClient client, TimeSpan timeout) =>
        GetMetadata(GetHandle(client.Handle), allTopics: true, topic: null, (int)timeout.TotalMilliseconds).Topics;

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_LibrdkafkaHandle")]
    [return: UnsafeAccessorType(ClientHandle)]
    private static extern object GetHandle(Handle handle);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Metadata GetMetadata(
        [UnsafeAccessorType(ClientHandle)] object handle, bool allTopics,
        [UnsafeAccessorType(TopicHandle)] object? topic, int millisecondsTimeout);
}
