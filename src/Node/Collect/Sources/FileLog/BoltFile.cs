using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary>Reads a bbolt database, in which the OpenTelemetry Collector's file storage keeps the keys of one
/// component. It takes no lock, so a read while Alloy writes can fail.</summary>
/// <seealso href="docs/formats/alloy-file-storage.md"/>
internal sealed class BoltFile : IDisposable
{
    private const string BucketName = "default";
    private const uint Magic = 0xED0CDAED;
    private const int Version = 2;
    private const int HeaderBytes = 16; // of a page, and of a bucket
    private const int ElementBytes = 16;
    private const int MetaBytes = 64;
    private const int BranchPage = 1;
    private const int LeafPage = 2;
    private const int DepthMax = 32;
    private const int PageBytesMax = 256 * 1024 * 1024;

    private readonly SafeFileHandle _handle;
    private readonly HashSet<long> _visited = [];
    private long _pageBytes = Environment.SystemPageSize;

    /// <exception cref="IOException">The file cannot be opened.</exception>
    public BoltFile(string path)
    {
        // File.OpenHandle would ask for a lock, which a running Alloy holds.
        _handle = NativeFile.TryOpen(path, out var error) ?? throw new IOException(FileErrors.Text(error));
    }

    /// <summary>When the file was last written, in Unix nanoseconds.</summary>
    public long SavedAt => FileFacts.Of(_handle).Modified;

    /// <summary>Lists the keys in their order, and reads only as far as the caller does. Call it once.</summary>
    /// <exception cref="IOException">The file cannot be read, or is not an intact database.</exception>
    public IEnumerable<(string Key, ReadOnlyMemory<byte> Value)> ReadEntries()
    {
        var bucket = Walk(ReadPage(FindRoot()), depth: 0).FirstOrDefault(entry => entry.Key == BucketName);
        if (bucket.Key is null) return [];
        // A small bucket has no page of its own, and follows its header.
        var root = ReadNumber(bucket.Value, 0, sizeof(long));
        var inline = Slice(bucket.Value, HeaderBytes, bucket.Value.Length - HeaderBytes);
        return Walk(root == 0 ? inline : ReadPage(root), depth: 0);
    }

    public void Dispose() => _handle.Dispose();

    private static IOException CreateDamage() => new("it is not an intact bbolt database");

    private static ReadOnlyMemory<byte> Slice(ReadOnlyMemory<byte> bytes, long start, long length) =>
        length >= 0 && start + length <= bytes.Length ? bytes.Slice((int)start, (int)length) : throw CreateDamage();

    private static long ReadNumber(ReadOnlyMemory<byte> bytes, int start, int length)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        number.Clear();
        Slice(bytes, start, length).Span.CopyTo(number);
        return BinaryPrimitives.ReadInt64LittleEndian(number);
    }

    private static long ComputeFnv1a(ReadOnlySpan<byte> bytes)
    {
        var hash = 0xcbf29ce484222325;
        foreach (var next in bytes) hash = unchecked((hash ^ next) * 0x100000001b3);
        return unchecked((long)hash);
    }

    /// <summary>Finds the root page of the last whole transaction. Transactions write the two meta pages in
    /// turn.</summary>
    private long FindRoot()
    {
        var newest = -1L;
        var root = 0L;
        for (var page = 0; page < 2; page++)
        {
            var meta = ReadBytes(page * _pageBytes + HeaderBytes, MetaBytes);
            var isValid = ReadNumber(meta, 0, 4) == Magic && ReadNumber(meta, 4, 4) == Version
                && ReadNumber(meta, 56, 8) == ComputeFnv1a(meta.Span[..56]);
            var transaction = ReadNumber(meta, 48, 8);
            if (!isValid || transaction <= newest) continue;
            newest = transaction;
            _pageBytes = ReadNumber(meta, 8, 4);
            root = ReadNumber(meta, 16, 8);
        }

        return newest >= 0 ? root : throw CreateDamage();
    }

    private IEnumerable<(string Key, ReadOnlyMemory<byte> Value)> Walk(ReadOnlyMemory<byte> page, int depth)
    {
        var kind = ReadNumber(page, 8, 2);
        if (kind is not (BranchPage or LeafPage) || depth > DepthMax) throw CreateDamage();
        var count = ReadNumber(page, 10, 2);
        for (var index = 0; index < count; index++)
        {
            var element = HeaderBytes + index * ElementBytes;
            if (kind == BranchPage)
            {
                foreach (var entry in Walk(ReadPage(ReadNumber(page, element + 8, 8)), depth + 1)) yield return entry;
                continue;
            }

            var keyAt = element + ReadNumber(page, element + 4, 4);
            var key = Slice(page, keyAt, ReadNumber(page, element + 8, 4));
            var value = Slice(page, keyAt + key.Length, ReadNumber(page, element + 12, 4));
            yield return (Encoding.UTF8.GetString(key.Span), value);
        }
    }

    /// <summary>Reads a page with the pages into which it overflows.</summary>
    private ReadOnlyMemory<byte> ReadPage(long id)
    {
        if (id is < 0 or > int.MaxValue || !_visited.Add(id)) throw CreateDamage();
        var header = ReadBytes(id * _pageBytes, HeaderBytes);
        if (ReadNumber(header, 0, 8) != id) throw CreateDamage();
        return ReadBytes(id * _pageBytes, (1 + ReadNumber(header, 12, 4)) * _pageBytes);
    }

    private ReadOnlyMemory<byte> ReadBytes(long offset, long length)
    {
        if (length is < 0 or > PageBytesMax || offset + length > RandomAccess.GetLength(_handle)) throw CreateDamage();
        var bytes = new byte[length];
        return RandomAccess.Read(_handle, bytes, offset) == length ? bytes : throw CreateDamage();
    }
}
