namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>The source's status in the admin API.</summary>
/// <param name="Partitions">The partitions that are assigned to this member.</param>
public sealed record KafkaStatus(string Group, IReadOnlyList<KafkaPartitionStatus> Partitions);

/// <summary>The read position in a partition.</summary>
/// <param name="Offset">The offset of the next message, or -1 to start with the oldest.</param>
/// <param name="Committed">The group's committed offset, or -1 if it has none.</param>
public sealed record KafkaPartitionStatus(string Topic, int Partition, long Offset, long Committed);
