using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Registers <c>loki.source.api</c> and <c>prometheus.receive_http</c>.</summary>
internal sealed class PushFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.api"] = host => new ApiSource(host, node.Positions, () => node.Delivery.TenantsOwed),
        ["prometheus.receive_http"] = host => new ReceiveHttpSource(host, node.Positions),
    };
}
