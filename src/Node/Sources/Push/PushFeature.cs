using Weir.Node.Features;

namespace Weir.Node.Sources.Push;

/// <summary>Takes pushes of lines and of samples.</summary>
internal sealed class PushFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.api"] = host => new ApiSource(host, node.Positions, () => node.Delivery.TenantsOwed),
        ["prometheus.receive_http"] = host => new ReceiveHttpSource(host, node.Positions),
    };
}
