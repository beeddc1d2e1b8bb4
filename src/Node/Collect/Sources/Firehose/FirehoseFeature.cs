using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Firehose;

/// <summary>Registers <c>loki.source.awsfirehose</c>.</summary>
internal sealed class FirehoseFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.awsfirehose"] = host => new FirehoseSource(host, node.Positions),
    };
}
