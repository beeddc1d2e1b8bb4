using Weir.Node.Features;
using Weir.Node.Sources.Files.Reading;

namespace Weir.Node.Sources.Files;

/// <summary>Finds files and reads them.</summary>
internal sealed class FilesFeature(AlloyStorage alloy, Func<bool> isBuiltIn, LogFileSystem files) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["local.file_match"] = host => new LocalFileMatch(host, node.Watches)
        {
            IsDefault = isBuiltIn, FileSystem = files,
        },
        ["loki.source.file"] = host => new FileSource(host, node.Positions, node.Watches)
        {
            Alloy = alloy, IsDefault = isBuiltIn, FileSystem = files,
        },
    };
}
