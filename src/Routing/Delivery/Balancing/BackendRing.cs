using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;

namespace Weir.Routing.Delivery.Balancing;

/// <summary>Consistent hashing as the OpenTelemetry Collector does it, so that both choose the same backend. Each
/// backend has many points on a ring, and a key belongs to the next point.</summary>
/// <seealso href="docs/decisions/0064-load-balancing.md"/>
internal sealed class BackendRing
{
    /// <summary>The number of positions on the OpenTelemetry Collector's hash ring since mid-2026.</summary>
    public const int Size = 131_071;

    /// <summary>The number of positions on the OpenTelemetry Collector's earlier ring, which Alloy 1.11 to 1.18
    /// use.</summary>
    public const int FormerSize = 36_000;

    /// <summary>A point that collides tries this many consecutive positions before it is left out.</summary>
    private const int ProbesMax = 10;

    private readonly uint _size;
    private readonly uint[] _positions;
    private readonly int[] _backends;

    /// <param name="backends">The backend names from the resolver, in ordinal order.</param>
    /// <param name="size"><see cref="Size"/> or <see cref="FormerSize"/>.</param>
    public BackendRing(IReadOnlyList<string> backends, int size)
    {
        _size = (uint)size;
        var isFormer = size == FormerSize;
        var points = backends.SelectMany((name, backend) =>
            HashesOf(name, isFormer ? 100 : 200).Select(hash => (Hash: hash, Backend: backend)));
        // Sort the points as the OpenTelemetry Collector does, because the earlier of two colliding points keeps the
        // position. Its former ring leaves them in the order of the backends.
        if (!isFormer) points = points.OrderBy(point => (point.Hash % _size, point.Hash));
        var taken = new Dictionary<uint, int>();
        foreach (var (hash, backend) in points)
        {
            for (var probe = 0U; probe < ProbesMax; probe++)
                if (taken.TryAdd((hash % _size + probe) % _size, backend)) break;
        }

        _positions = [.. taken.Keys];
        _backends = [.. taken.Values];
        Array.Sort(_positions, _backends);
    }

    /// <returns>The index of the key's backend. The ring must have at least one backend.</returns>
    public int Find(ReadOnlySpan<byte> key)
    {
        var at = Array.BinarySearch(_positions, Crc32.HashToUInt32(key) % _size);
        return _backends[(at < 0 ? ~at : at) % _backends.Length];
    }

    private static uint[] HashesOf(string backend, int count)
    {
        byte[] point = [.. Encoding.UTF8.GetBytes(backend), 0, 0, 0, 0];
        var hashes = new uint[count];
        for (var i = 0; i < count; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(point.AsSpan(^sizeof(int)), i);
            hashes[i] = Crc32.HashToUInt32(point);
        }

        return hashes;
    }
}
