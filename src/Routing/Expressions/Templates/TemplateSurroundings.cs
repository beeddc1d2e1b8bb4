using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Weir.Routing.Expressions.Templates;

/// <summary>The inputs of a template other than its data. Pipeline stages use the same values for all lines of a
/// batch.</summary>
/// <param name="Now">The time that <c>now</c> returns, in nanoseconds since the epoch.</param>
/// <param name="Zone">The time zone in which times are parsed and formatted, unless a function names another.</param>
/// <param name="Variable">Returns the value of a variable, or null if it is not set. These are usually the environment
/// variables of the process, but LogQL and alert templates pass their own values this way.</param>
/// <param name="Chance">The source of random values.</param>
public sealed record TemplateSurroundings(
    long Now, TimeZoneInfo Zone, Func<string, string?> Variable, TemplateChance Chance)
{
    /// <summary>Turns the value of an action into output. It can escape values for the format of that output.</summary>
    internal Func<object?, string> Print { get; init; } = TemplateValues.PrintResult;
}

/// <summary>Generates random bytes for the templates of one batch. Not thread-safe.</summary>
/// <param name="seeds">Supplies the key. It is shared between sources, and is locked once per batch, when the first
/// random value is needed.</param>
/// <remarks>The bytes are the SHA-256 of a 32-byte key and a counter. A seeded <see cref="Random"/> would not be
/// enough, because its seed has only 31 bits: two sources in a fleet could get the same seed, and give their lines the
/// same identifiers.</remarks>
public sealed class TemplateChance(Random seeds)
{
    private const int KeyBytes = 32;

    private readonly byte[] _input = new byte[KeyBytes + sizeof(long)];
    private readonly byte[] _block = new byte[SHA256.HashSizeInBytes];
    private long _blocks;
    private int _used = SHA256.HashSizeInBytes;

    public void Fill(Span<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_used == _block.Length) Refill();
            var count = Math.Min(bytes.Length, _block.Length - _used);
            _block.AsSpan(_used, count).CopyTo(bytes);
            _used += count;
            bytes = bytes[count..];
        }
    }

    /// <param name="limit">At least 1.</param>
    /// <returns>A uniformly distributed number from 0 to one less than the limit.</returns>
    public ulong Below(ulong limit)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        while (true)
        {
            Fill(bytes);
            var drawn = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            // Reject values above the last whole multiple of the limit, because they would favour small numbers.
            if (drawn < ulong.MaxValue - ulong.MaxValue % limit) return drawn % limit;
        }
    }

    private void Refill()
    {
        if (_blocks == 0)
            lock (seeds) seeds.NextBytes(_input.AsSpan(0, KeyBytes));
        BinaryPrimitives.WriteInt64LittleEndian(_input.AsSpan(KeyBytes), ++_blocks);
        SHA256.HashData(_input, _block);
        _used = 0;
    }
}
