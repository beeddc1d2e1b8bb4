using Weir.Node.Features;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Registers the <c>cluster</c> block, which configures a RabbitMQ broker.</summary>
internal sealed class RabbitMqFeature(ClusterBlockOptions? atStart) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["cluster"] = host => new ClusterSetting(host, atStart),
    };
}
