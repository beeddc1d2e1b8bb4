using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Stdin;

/// <summary>Registers <c>loki.source.stdin</c>.</summary>
/// <param name="ended">Called when the input has ended and is delivered.</param>
internal sealed class StdinFeature(Action ended) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.stdin"] = host => new StdinSource(
            host, node.Positions, Console.OpenStandardInput, () => node.Delivery.TenantsOwed.Count == 0, ended),
    };
}
