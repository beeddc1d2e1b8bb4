using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Heroku;

/// <summary>Registers <c>loki.source.heroku</c>.</summary>
internal sealed class HerokuFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.heroku"] = host => new HerokuSource(host, node.Positions),
    };
}
