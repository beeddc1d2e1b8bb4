using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Registers <c>local.file_match</c> and <c>loki.source.file</c>.</summary>
internal sealed class FilesFeature(AlloyStorage alloy, LogFileSystem files) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["local.file_match"] = host => new LocalFileMatch(host, node.Watches) { FileSystem = files },
        ["loki.source.file"] = host => new FileSource(host, node.Positions, node.Watches)
        {
            Alloy = alloy, FileSystem = files,
        },
    };
}
