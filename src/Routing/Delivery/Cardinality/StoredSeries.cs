using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Checksums;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>The known series of the endpoints that get the same samples, as they are stored.</summary>
/// <param name="Tenants">Hashes by tenant; "" is the endpoints' default tenant.</param>
/// <seealso href="docs/formats/known-series.md"/>
internal sealed record StoredSeries(IReadOnlyList<string> Endpoints, IReadOnlyDictionary<string, ulong[]> Tenants)
{
    private static ReadOnlySpan<byte> Magic => "WEIRSER1"u8;

    public static ReadOnlySpan<byte> Encode(IReadOnlyList<StoredSeries> groups)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Magic);
        writer.Write(groups.Count);
        foreach (var (endpoints, tenants) in groups)
        {
            writer.Write(endpoints.Count);
            foreach (var endpoint in endpoints) WriteText(writer, endpoint);
            writer.Write(tenants.Count);
            foreach (var (tenant, hashes) in tenants)
            {
                WriteText(writer, tenant);
                writer.Write(hashes.Length);
                foreach (var hash in hashes) writer.Write(hash);
            }
        }

        writer.Write(Crc32C.Of(stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.GetBuffer().AsSpan(0, (int)stream.Length);
    }

    /// <exception cref="InvalidDataException">The file is damaged, or has another version.</exception>
    public static List<StoredSeries> Decode(ReadOnlySpan<byte> file)
    {
        if (!file.StartsWith(Magic) || file.Length < Magic.Length + sizeof(uint))
            throw new InvalidDataException("the file has an unknown format");
        if (Crc32C.Of(file[..^sizeof(uint)]) != BinaryPrimitives.ReadUInt32LittleEndian(file[^sizeof(uint)..]))
            throw new InvalidDataException("the checksum does not match");
        var rest = file[Magic.Length..^sizeof(uint)];
        var groups = new List<StoredSeries>();
        for (var left = ReadCount(ref rest, 1); left > 0; left--)
        {
            var endpoints = new string[ReadCount(ref rest, sizeof(uint))];
            for (var i = 0; i < endpoints.Length; i++) endpoints[i] = ReadText(ref rest);
            var tenants = new Dictionary<string, ulong[]>(StringComparer.Ordinal);
            for (var count = ReadCount(ref rest, 1); count > 0; count--)
            {
                var tenant = ReadText(ref rest);
                tenants[tenant] = ReadHashes(ref rest);
            }

            groups.Add(new StoredSeries(endpoints, tenants));
        }

        return groups;
    }

    private static void WriteText(BinaryWriter writer, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }

    /// <param name="bytesEach">The minimum size of each of the items that follow.</param>
    private static int ReadCount(ref ReadOnlySpan<byte> rest, int bytesEach)
    {
        if (!BinaryPrimitives.TryReadUInt32LittleEndian(rest, out var count)
            || count > (rest.Length - sizeof(uint)) / bytesEach)
            throw new InvalidDataException("the file is cut short");
        rest = rest[sizeof(uint)..];
        return (int)count;
    }

    private static string ReadText(ref ReadOnlySpan<byte> rest)
    {
        var length = ReadCount(ref rest, 1);
        var text = Encoding.UTF8.GetString(rest[..length]);
        rest = rest[length..];
        return text;
    }

    private static ulong[] ReadHashes(ref ReadOnlySpan<byte> rest)
    {
        var hashes = new ulong[ReadCount(ref rest, sizeof(ulong))];
        for (var i = 0; i < hashes.Length; i++)
        {
            hashes[i] = BinaryPrimitives.ReadUInt64LittleEndian(rest);
            rest = rest[sizeof(ulong)..];
        }

        return hashes;
    }
}
