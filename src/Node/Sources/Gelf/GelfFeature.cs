using Weir.Node.Features;

namespace Weir.Node.Sources.Gelf;

/// <summary>Listens for GELF.</summary>
internal sealed class GelfFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.gelf"] = host => new GelfSource(host),
    };
}
