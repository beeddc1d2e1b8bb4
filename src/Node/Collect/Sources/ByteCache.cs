using System.Diagnostics.CodeAnalysis;
using Weir.Protocol.Collections;

namespace Weir.Node.Collect.Sources;

/// <summary>A cache with byte strings as keys. It evicts a part when it is full. Not thread-safe.</summary>
internal sealed class ByteCache<T>
{
    private readonly int _countMax;
    private readonly int _keyBytesMax;
    private readonly Dictionary<byte[], T> _known = new(ByteKeys.Instance);
    private readonly Dictionary<byte[], T>.AlternateLookup<ReadOnlySpan<byte>> _byKey;

    /// <param name="countMax">Maximum number of keys.</param>
    /// <param name="keyBytesMax">Maximum length of a key. Values with longer keys are not cached.</param>
    public ByteCache(int countMax, int keyBytesMax)
    {
        (_countMax, _keyBytesMax) = (countMax, keyBytesMax);
        _byKey = _known.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out T value) =>
        _byKey.TryGetValue(key, out value);

    /// <param name="key">A key that is not in the cache yet. It is copied.</param>
    /// <returns><paramref name="value"/>.</returns>
    public T Keep(ReadOnlySpan<byte> key, T value)
    {
        if (key.Length > _keyBytesMax) return value;
        _known.MakeRoom(_countMax);
        _known.Add(key.ToArray(), value);
        return value;
    }
}
