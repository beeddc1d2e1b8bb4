using Weir.Node.Features;

namespace Weir.Node.RabbitMq;

/// <summary>The block that names a broker.</summary>
internal sealed class RabbitMqFeature(ClusterBlockOptions? atStart) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["cluster"] = host => new ClusterSetting(host, atStart),
    };
}
