using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>Registers <c>faro.receiver</c>, which receives Grafana Faro data from browsers.</summary>
internal sealed class FaroFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["faro.receiver"] = host => new FaroSource(host, node.Positions),
    };
}
