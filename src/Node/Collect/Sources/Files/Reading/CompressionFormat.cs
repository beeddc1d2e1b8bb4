using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The formats of compressed files. Such files are read once, from start to end.</summary>
public enum CompressionFormat : byte
{
    [Spelling("gz")] Gzip,
    [Spelling("z")] Zlib,
    [Spelling("bz2")] Bzip2,
}
