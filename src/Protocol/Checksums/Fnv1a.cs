namespace Weir.Protocol.Checksums;

/// <summary>FNV-1a, for hashes that are stored, sent, or must agree with those of other programs.</summary>
internal static class Fnv1a
{
    public const ulong Start = 14695981039346656037;
    public const uint Start32 = 2166136261;

    public static ulong Add(ulong hash, ulong unit) => (hash ^ unit) * 1099511628211;

    public static ulong Add(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var unit in bytes) hash = Add(hash, unit);
        return hash;
    }

    /// <summary>Hashes each UTF-16 code unit in one step.</summary>
    public static ulong Add(ulong hash, ReadOnlySpan<char> text)
    {
        foreach (var unit in text) hash = Add(hash, unit);
        return hash;
    }

    public static uint Add32(uint hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var unit in bytes) hash = (hash ^ unit) * 16777619;
        return hash;
    }
}
