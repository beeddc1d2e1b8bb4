using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Weir.Routing.Expressions.Json;

/// <summary>A key of the previous line, with its quotes and colon, cached for a fast comparison. The lines of one
/// program mostly have the same keys in the same order.</summary>
internal readonly struct JsonKey
{
    private readonly Vector128<byte> _text;
    private readonly uint _mask;
    private readonly JsonPathNode? _parent;

    /// <param name="text">The key's text. A text of more than 16 bytes is not cached, and never matches.</param>
    /// <param name="parent">The object that the key is in.</param>
    public JsonKey(ReadOnlySpan<byte> text, JsonPathNode parent, JsonPathNode? child)
    {
        if (text.Length > Vector128<byte>.Count) return;
        Span<byte> padded = stackalloc byte[Vector128<byte>.Count];
        padded.Clear();
        text.CopyTo(padded);
        _text = Vector128.Create<byte>(padded);
        _mask = (1u << text.Length) - 1;
        _parent = parent;
        Length = text.Length;
        Child = child;
    }

    /// <summary>The length of the key in bytes, with its quotes and colon.</summary>
    public int Length { get; }

    /// <summary>The node of the wanted paths for this key; null if no wanted path has the key.</summary>
    public JsonPathNode? Child { get; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsAt(ReadOnlySpan<byte> json, int at, JsonPathNode parent)
    {
        if (json.Length - at < Vector128<byte>.Count || !ReferenceEquals(parent, _parent)) return false;
        var text = Vector128.LoadUnsafe(ref MemoryMarshal.GetReference(json), (nuint)at);
        return (~Vector128.Equals(text, _text).ExtractMostSignificantBits() & _mask) == 0;
    }
}

/// <summary>The first keys of a line, in their order.</summary>
[InlineArray(Count)]
internal struct JsonKeys
{
    public const int Count = 24;

    private JsonKey _first;
}
