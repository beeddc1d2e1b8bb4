using Weir.Node.Features;

namespace Weir.Node.Sources.Files;

/// <summary>Finds files and reads them.</summary>
internal sealed class FilesFeature(AlloyStorage alloy) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["local.file_match"] = host => new LocalFileMatch(host, node.Watches),
        ["loki.source.file"] = host => new FileSource(host, node.Positions, node.Watches) { Alloy = alloy },
    };
}
