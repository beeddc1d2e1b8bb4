using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary>Registers <c>loki.source.gelf</c>.</summary>
internal sealed class GelfFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.gelf"] = host => new GelfSource(host),
    };
}
