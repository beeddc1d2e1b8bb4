using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Destinations;

/// <summary>The file in the storage folder in which one component saves its known series.</summary>
/// <seealso href="docs/formats/known-series.md"/>
internal sealed class SeriesFile(string storage, string component) : ISeriesFile
{
    /// <summary>The limit on the escaped component name in the file name. It leaves room for suffixes within Linux's
    /// limit of 255 bytes.</summary>
    private const int NameLengthMax = 200;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _path = Path.Combine(storage, "series", CreateName(component));

    public byte[]? Read() => File.Exists(_path) ? File.ReadAllBytes(_path) : null;

    public void Replace(ReadOnlySpan<byte> content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_path)!, OwnerOnly | UnixFileMode.UserExecute);
        WholeFile.ReplaceBytes(_path, content, OwnerOnly);
    }

    public void Delete()
    {
        if (File.Exists(_path)) File.Delete(_path);
    }

    private static string CreateName(string component)
    {
        var name = Uri.EscapeDataString(component);
        return name.Length <= NameLengthMax
            ? name : $"{name[..NameLengthMax]}-{Crc32C.Of(Encoding.UTF8.GetBytes(component)):x8}";
    }
}
