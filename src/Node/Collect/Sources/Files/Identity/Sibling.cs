using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>A file in the folder of a target: possibly a rotated file, or the target itself.</summary>
/// <param name="IsCompressed">Its name ends with a compressor's extension, and the target's name does not.</param>
internal readonly record struct Sibling(
    string Path, FileFacts Facts, Kinship Kinship = Kinship.None, bool IsCompressed = false)
{
    /// <inheritdoc cref="RotatedNames.ExtendsName"/>
    public bool ExtendsName { get; init; }

    /// <inheritdoc cref="RotatedNames.AddsDate"/>
    public bool AddsDate { get; init; }

    /// <summary>Null if it is not compressed, or if its format is not supported.</summary>
    public CompressionFormat? Format => !IsCompressed ? null : System.IO.Path.GetExtension(Path.AsSpan()) switch
    {
        ".gz" => CompressionFormat.Gzip,
        ".bz2" => CompressionFormat.Bzip2,
        _ => null,
    };
}
