using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Registers <c>loki.source.kafka</c>.</summary>
/// <param name="isTrial">Whether this is a dry run, in which nothing is delivered.</param>
internal sealed class KafkaFeature(bool isTrial) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.kafka"] = host =>
            new KafkaSource(host, node.Positions, Environment.GetEnvironmentVariable) { IsTrial = isTrial },
    };
}
