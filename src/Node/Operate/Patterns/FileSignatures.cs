using System.Text.Unicode;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Operate.Patterns;

/// <summary>Recognises the format of a file by its first bytes.</summary>
internal static class FileSignatures
{
    /// <summary>The number of first bytes that are examined. It is the size of a tar header, whose signature begins at
    /// byte 257.</summary>
    public const int HeadBytes = 512;

    private const int TarMagicOffset = 257;

    /// <returns>Null if the file is not compressed in a format that Weir reads.</returns>
    public static CompressionFormat? FindCompression(ReadOnlySpan<byte> head) => head switch
    {
        [0x1f, 0x8b, ..] => CompressionFormat.Gzip,
        [0x78, 0x01 or 0x9c or 0xda, ..] => CompressionFormat.Zlib,
        // These signatures need further checks, because a line of text may also begin with "x^" or "BZh9".
        [0x78, 0x5e, ..] when !Utf8.IsValid(head) => CompressionFormat.Zlib,
        [0x42, 0x5a, 0x68, _, 0x31, 0x41, 0x59, 0x26, ..] or [0x42, 0x5a, 0x68, _, 0x17, 0x72, ..] =>
            CompressionFormat.Bzip2,
        _ => null,
    };

    /// <param name="head">The first bytes of the file, after decompression.</param>
    /// <returns>The format and a command that converts it; null if it may be text that Weir reads.</returns>
    public static string? DescribeUnsupported(ReadOnlySpan<byte> head) => head switch
    {
        [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0, ..] => Describe("compressed with xz", "xzcat"),
        [0x28, 0xb5, 0x2f, 0xfd, ..] or [0x50, 0x2a, 0x4d, 0x18, ..] => Describe("compressed with zstd", "zstdcat"),
        [0x04, 0x22, 0x4d, 0x18, ..] => Describe("compressed with lz4", "lz4cat"),
        [0x1f, 0x9d, ..] => Describe("compressed with compress", "zcat"),
        [0x1f, 0x8b, ..] => Describe("compressed twice", "zcat"),
        [0x50, 0x4b, 3, 4, ..] => Describe("a zip archive", "unzip -p"),
        _ when head.StartsWith("LPKSHHRH"u8) => Describe("a systemd journal", "journalctl -o cat --file"),
        { Length: HeadBytes } when head[TarMagicOffset..] is [0x75, 0x73, 0x74, 0x61, 0x72, 0 or 0x20, 0x30 or 0x20, ..]
            && head[TarMagicOffset - 1] == 0 => Describe("a tar archive", "tar -xOf"),
        [> 0, 0, > 0, 0, > 0, 0, ..] => DescribeUnmarked("UTF-16LE"),
        [0, > 0, 0, > 0, 0, > 0, ..] => DescribeUnmarked("UTF-16BE"),
        [> 0, 0, 0, 0, > 0, 0, 0, 0, ..] => DescribeUnmarked("UTF-32LE"),
        [0, 0, 0, > 0, 0, 0, 0, > 0, ..] => DescribeUnmarked("UTF-32BE"),
        _ => null,
    };

    private static string DescribeUnmarked(string encoding) =>
        Describe($"{encoding} without a byte order mark", $"iconv -f {encoding} -t UTF-8");

    private static string Describe(string format, string command) =>
        $"it is {format}; use {command} FILE | weir patterns --file -";
}
