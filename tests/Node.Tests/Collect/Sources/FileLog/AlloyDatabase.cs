using System.IO.Compression;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>Databases that bbolt 1.4 has written, with the keys and values of the collector's file storage.</summary>
/// <remarks><c>small</c>, <c>large</c> and <c>protobuf</c> have three files, which begin with <c>a1</c>, with <c>a1</c>
/// and <c>a2</c>, and with <c>quiet</c>, and are read that far. Their earlier transaction has only the first.
/// <c>archive</c> has a gzip file of 26 bytes with <c>a1</c> and <c>a2</c>. <c>queue-full</c> has 300 requests, which
/// <c>queue-sent</c> has deleted.</remarks>
internal static class AlloyDatabase
{
    public const string Receiver = "receiver_filelog_otelcol.receiver.filelog.t";

    public static void Unpack(string name, string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var packed = Path.Combine(
            Repository.Root, "tests/Node.Tests/Collect/Sources/FileLog/AlloyDatabases", $"{name}.gz");
        using var content = new GZipStream(File.OpenRead(packed), CompressionMode.Decompress);
        using var file = File.Create(path);
        content.CopyTo(file);
    }
}
