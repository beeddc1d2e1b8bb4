using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary>Registers <c>otelcol.receiver.filelog</c> and <c>otelcol.storage.file</c>.</summary>
internal sealed class FileLogFeature(AlloyStorage alloy) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["otelcol.receiver.filelog"] = host => new FileLogSource(host, node.Positions, node.Watches),
        ["otelcol.storage.file"] = host => new FileStorage(host, alloy),
    };
}
