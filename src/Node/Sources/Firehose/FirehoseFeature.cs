using Weir.Node.Features;

namespace Weir.Node.Sources.Firehose;

/// <summary>Takes deliveries of Amazon Data Firehose.</summary>
internal sealed class FirehoseFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.awsfirehose"] = host => new FirehoseSource(host, node.Positions),
    };
}
