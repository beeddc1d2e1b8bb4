using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Weir.Routing.Expressions.Json;

internal enum JsonTokenKind : byte { Missing, Null, True, False, Number, String, Container }

/// <summary>The position of a value in a JSON text. The range of a string excludes its quotes.</summary>
internal readonly record struct JsonToken(JsonTokenKind Kind, int Start, int Length, bool IsEscaped = false);

/// <summary>Finds the values of wanted paths in one pass over a JSON object, and checks the whole of it against the
/// grammar.</summary>
/// <remarks>Allocates nothing, and decodes only keys with escapes. Strings may have invalid UTF-8, as in Alloy. If a
/// key occurs twice, the last value is used. The Read methods take a position and return the next one, or
/// <see cref="Malformed"/>, so that the position stays in a register.</remarks>
/// <param name="keys">A cache of the previous text's keys. A key that repeats is recognized with one
/// comparison.</param>
internal ref struct JsonScanner(ReadOnlySpan<byte> json, Span<JsonToken> tokens, Span<JsonKey> keys = default)
{
    /// <summary>The deepest nesting of objects and arrays. A deeper text counts as malformed.</summary>
    public const int DepthMax = 1024;

    // The longest key with escapes that is decoded. A longer one never matches, because no configuration would name it.
    private const int EscapedKeyBytesMax = 1024;

    public const int Malformed = -1;

    private readonly ReadOnlySpan<byte> _json = json;
    private readonly Span<JsonToken> _tokens = tokens;
    private readonly Span<JsonKey> _keys = keys;
    private int _keysRead;

    /// <summary>The position from which <see cref="TryMember"/> and <see cref="TryElement"/> continue.</summary>
    public int Offset { get; set; }

    /// <returns>False if the text is malformed or is not an object. The tokens are then invalid.</returns>
    public bool TryScan(JsonPathNode root)
    {
        _tokens.Clear();
        var at = SkipSpace(_json, 0);
        if (!IsAt(_json, at, (byte)'{')) return false;
        at = ReadObject(at + 1, root);
        return at != Malformed && SkipSpace(_json, at) == _json.Length;
    }

    /// <summary>Reads the next member of an object that <see cref="TryScan"/> has found well-formed.</summary>
    /// <param name="key">The member's key, without its quotes.</param>
    /// <returns>False if there are no more members.</returns>
    public bool TryMember(out JsonToken key, out JsonToken value)
    {
        key = value = default;
        var at = SkipSpace(_json, Offset);
        if (!IsAt(_json, at, (byte)'{') && !IsAt(_json, at, (byte)',')) return false;
        var start = SkipSpace(_json, at + 1);
        if (!IsAt(_json, start, (byte)'"')) return false;
        at = ReadString(_json, start + 1);
        key = TokenOf(_json, start, at);
        start = SkipSpace(_json, SkipSpace(_json, at) + 1);
        Offset = ReadValue(_json, start, 0);
        value = TokenOf(_json, start, Offset);
        return true;
    }

    /// <summary>Reads the next element of an array. After this method has returned false, call <see cref="EndsArray"/>
    /// to check that the array is well-formed.</summary>
    /// <param name="isFirst">True if no element has been read yet.</param>
    /// <returns>False if there are no more elements, or the text is malformed.</returns>
    public bool TryElement(bool isFirst, out JsonToken element)
    {
        element = default;
        Offset = SkipSpace(_json, Offset);
        if (!IsAt(_json, Offset, isFirst ? (byte)'[' : (byte)',')) return false;
        Offset = SkipSpace(_json, Offset + 1);
        if (isFirst && IsAt(_json, Offset, (byte)']')) return false;
        var end = ReadValue(_json, Offset, 1);
        if (end != Malformed) element = TokenOf(_json, Offset, end);
        Offset = end == Malformed ? _json.Length : end;
        return end != Malformed;
    }

    /// <summary>Whether the array ends at <see cref="Offset"/>, with only white space after it.</summary>
    public bool EndsArray()
    {
        var at = SkipSpace(_json, Offset);
        return IsAt(_json, at, (byte)']') && SkipSpace(_json, at + 1) == _json.Length;
    }

    /// <param name="at">The index after the opening brace.</param>
    private int ReadObject(int at, JsonPathNode node)
    {
        var json = _json;
        at = SkipSpace(json, at);
        if (IsAt(json, at, (byte)'}')) return at + 1;
        while (true)
        {
            var number = _keysRead++;
            JsonPathNode? child;
            if ((uint)number < (uint)_keys.Length && _keys[number].IsAt(json, at, node))
            {
                ref readonly var key = ref _keys[number];
                // this line may have more spaces after the colon than the cached key
                at = SkipSpace(json, at + key.Length);
                child = key.Child;
            }
            else
            {
                at = ReadOtherKey(at, node, number, out child);
                if (at == Malformed) return Malformed;
            }

            at = child is null ? ReadValue(json, at, 0) : ReadWanted(at, child);
            if (at == Malformed) return Malformed;
            at = SkipSpace(json, at);
            if (!IsAt(json, at, (byte)',')) return IsAt(json, at, (byte)'}') ? at + 1 : Malformed;
            at = SkipSpace(json, at + 1);
        }
    }

    /// <summary>Reads a key that is not in the cache, and returns the position of its value.</summary>
    /// <param name="child">Null when the key is not wanted.</param>
    private readonly int ReadOtherKey(int at, JsonPathNode node, int number, out JsonPathNode? child)
    {
        child = null;
        if (!IsAt(_json, at, (byte)'"')) return Malformed;
        var end = ReadString(_json, at + 1);
        if (end == Malformed) return Malformed;
        var key = _json[(at + 1)..(end - 1)];
        child = key.Contains((byte)'\\') ? FindEscaped(node, key) : node.Find(key);
        end = SkipSpace(_json, end);
        if (!IsAt(_json, end, (byte)':')) return Malformed;
        end = SkipSpace(_json, end + 1);
        if ((uint)number < (uint)_keys.Length) _keys[number] = new JsonKey(_json[at..end], node, child);
        return end;
    }

    private int ReadWanted(int at, JsonPathNode node)
    {
        // The last of duplicate keys wins, so clear the values found below an earlier one.
        if (node.Children.Length > 0) _tokens.Slice(node.FirstLeaf, node.LeafCount).Clear();
        else if (IsAt(_json, at, (byte)'"')) return ReadWantedString(at + 1, ref _tokens[node.Leaf]);

        var end = node.Children.Length > 0 && IsAt(_json, at, (byte)'{')
            ? ReadObject(at + 1, node)
            : ReadValue(_json, at, 0);
        if (end != Malformed && node.Leaf >= 0) _tokens[node.Leaf] = TokenOf(_json, at, end);
        return end;
    }

    /// <param name="at">The index after the opening quote.</param>
    private readonly int ReadWantedString(int at, ref JsonToken token)
    {
        var end = ReadString(_json, at, out var isEscaped);
        if (end != Malformed) token = new JsonToken(JsonTokenKind.String, at, end - at - 1, isEscaped);
        return end;
    }

    /// <param name="at">The index after the opening quote.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ReadString(ReadOnlySpan<byte> json, int at, out bool isEscaped)
    {
        var special = FindSpecial(json, at);
        isEscaped = !IsAt(json, special, (byte)'"');
        return isEscaped ? ReadSpecialString(json, special) : special + 1;
    }

    /// <param name="depth">The current nesting depth, limited by <see cref="DepthMax"/>.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ReadValue(ReadOnlySpan<byte> json, int at, int depth) =>
        IsAt(json, at, (byte)'"') ? ReadString(json, at + 1) : ReadOtherValue(json, at, depth);

    private static int ReadOtherValue(ReadOnlySpan<byte> json, int at, int depth)
    {
        if ((uint)at >= (uint)json.Length) return Malformed;
        return json[at] switch
        {
            (byte)'{' or (byte)'[' => ReadContainer(json, at, depth),
            (byte)'t' => ReadWord(json, at, "true"u8),
            (byte)'f' => ReadWord(json, at, "false"u8),
            (byte)'n' => ReadWord(json, at, "null"u8),
            _ => ReadNumber(json, at),
        };
    }

    /// <summary>Validates and skips an object or array that contains no wanted path.</summary>
    private static int ReadContainer(ReadOnlySpan<byte> json, int at, int depth)
    {
        if (depth == DepthMax) return Malformed;
        var isObject = json[at] == '{';
        var close = isObject ? (byte)'}' : (byte)']';
        at = SkipSpace(json, at + 1);
        if (IsAt(json, at, close)) return at + 1;
        while (true)
        {
            if (isObject)
            {
                if (!IsAt(json, at, (byte)'"')) return Malformed;
                at = ReadString(json, at + 1);
                if (at == Malformed) return Malformed;
                at = SkipSpace(json, at);
                if (!IsAt(json, at, (byte)':')) return Malformed;
                at = SkipSpace(json, at + 1);
            }

            at = ReadValue(json, at, depth + 1);
            if (at == Malformed) return Malformed;
            at = SkipSpace(json, at);
            if (!IsAt(json, at, (byte)',')) return IsAt(json, at, close) ? at + 1 : Malformed;
            at = SkipSpace(json, at + 1);
        }
    }

    /// <param name="at">The index after the opening quote.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ReadString(ReadOnlySpan<byte> json, int at)
    {
        while (json.Length - at >= Vector128<byte>.Count)
        {
            var special = SpecialAt(json, at);
            if (special == 0)
            {
                at += Vector128<byte>.Count;
                continue;
            }

            at += BitOperations.TrailingZeroCount(special);
            if (json[at] == '"') return at + 1;
            break;
        }

        return ReadSpecialString(json, at);
    }

    /// <summary>Reads the rest of a string that has escapes or is near the end of the text.</summary>
    private static int ReadSpecialString(ReadOnlySpan<byte> json, int at)
    {
        for (var isAfterEscape = false; ; isAfterEscape = true)
        {
            at = FindSpecial(json, at);
            // Allow control characters after the first escape, because Promtail's parser checks for them only up to
            // there.
            while (isAfterEscape && at < json.Length && json[at] < ' ') at = FindSpecial(json, at + 1);
            if (at == json.Length) return Malformed;
            if (json[at] == '"') return at + 1;
            if (json[at] != '\\') return Malformed;
            var behind = EscapedQuotes.Skip(json, at);
            at = behind > at ? behind : ReadEscape(json, at + 1);
            if (at == Malformed) return Malformed;
        }
    }

    /// <summary>Finds the next quote, backslash or control character. Returns the length of the text if there is
    /// none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int FindSpecial(ReadOnlySpan<byte> json, int at)
    {
        for (; json.Length - at >= Vector128<byte>.Count; at += Vector128<byte>.Count)
            if (SpecialAt(json, at) is not 0 and var special) return at + BitOperations.TrailingZeroCount(special);

        // Load the last 16 bytes, and shift out those that were already checked.
        var last = json.Length - Vector128<byte>.Count;
        if (last >= 0)
            return SpecialAt(json, last) >> (at - last) is not 0 and var special
                ? at + BitOperations.TrailingZeroCount(special)
                : json.Length;

        while (at < json.Length && json[at] is not ((byte)'"' or (byte)'\\' or < (byte)' ')) at++;
        return at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint SpecialAt(ReadOnlySpan<byte> json, int at)
    {
        var block = Vector128.LoadUnsafe(ref MemoryMarshal.GetReference(json), (nuint)(uint)at);
        var special = Vector128.Equals(block, Vector128.Create((byte)'"'))
            | Vector128.Equals(block, Vector128.Create((byte)'\\'))
            | Vector128.Equals(Vector128.Min(block, Vector128.Create((byte)0x1F)), block);
        return special.ExtractMostSignificantBits();
    }

    /// <param name="at">The index after the backslash.</param>
    public static int ReadEscape(ReadOnlySpan<byte> json, int at)
    {
        if (at >= json.Length) return Malformed;
        switch (json[at++])
        {
            case (byte)'"' or (byte)'\\' or (byte)'/' or (byte)'b' or (byte)'f' or (byte)'n' or (byte)'r' or (byte)'t':
                return at;
            case (byte)'u':
                if (json.Length - at < 4) return Malformed;
                for (var end = at + 4; at < end; at++)
                    if (!char.IsAsciiHexDigit((char)json[at])) return Malformed;
                return at;
            default:
                return Malformed;
        }
    }

    private static int ReadNumber(ReadOnlySpan<byte> json, int at)
    {
        if (IsAt(json, at, (byte)'-')) at++;
        var end = IsAt(json, at, (byte)'0') ? at + 1 : SkipDigits(json, at);
        if (end == at) return Malformed;
        if (IsAt(json, end, (byte)'.'))
        {
            at = end + 1;
            end = SkipDigits(json, at);
            if (end == at) return Malformed;
        }

        if (!IsAt(json, end, (byte)'e') && !IsAt(json, end, (byte)'E')) return end;
        at = end + 1;
        if (IsAt(json, at, (byte)'+') || IsAt(json, at, (byte)'-')) at++;
        end = SkipDigits(json, at);
        return end == at ? Malformed : end;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int SkipDigits(ReadOnlySpan<byte> json, int at)
    {
        if (json.Length - at >= Vector128<byte>.Count)
        {
            // Test 16 bytes at once. A branch for each digit would be mispredicted, because numbers differ in length
            // from line to line.
            var digits = Vector128.LoadUnsafe(ref MemoryMarshal.GetReference(json), (nuint)(uint)at)
                - Vector128.Create((byte)'0');
            var others = ~Vector128.Equals(Vector128.Min(digits, Vector128.Create((byte)9)), digits);
            if (others.ExtractMostSignificantBits() is not 0 and var end)
                return at + BitOperations.TrailingZeroCount(end);
        }

        while ((uint)at < (uint)json.Length && (uint)(json[at] - '0') < 10) at++;
        return at;
    }

    private static int ReadWord(ReadOnlySpan<byte> json, int at, ReadOnlySpan<byte> word) =>
        json[at..].StartsWith(word) ? at + word.Length : Malformed;

    /// <summary>Creates the token for the value between two positions.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static JsonToken TokenOf(ReadOnlySpan<byte> json, int start, int end)
    {
        if (json[start] != '"') return new JsonToken(KindOf(json[start]), start, end - start);
        var text = json[(start + 1)..(end - 1)];
        return new JsonToken(JsonTokenKind.String, start + 1, text.Length, text.Contains((byte)'\\'));
    }

    private static JsonTokenKind KindOf(byte first) => first switch
    {
        (byte)'{' or (byte)'[' => JsonTokenKind.Container,
        (byte)'t' => JsonTokenKind.True,
        (byte)'f' => JsonTokenKind.False,
        (byte)'n' => JsonTokenKind.Null,
        _ => JsonTokenKind.Number,
    };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsAt(ReadOnlySpan<byte> json, int at, byte unit) =>
        (uint)at < (uint)json.Length && json[at] == unit;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SkipSpace(ReadOnlySpan<byte> json, int at) =>
        (uint)at < (uint)json.Length && json[at] <= ' ' ? SkipSpaces(json, at) : at;

    private static int SkipSpaces(ReadOnlySpan<byte> json, int at)
    {
        while (at < json.Length && json[at] is (byte)' ' or (byte)'\t' or (byte)'\n' or (byte)'\r') at++;
        return at;
    }

    private static JsonPathNode? FindEscaped(JsonPathNode node, ReadOnlySpan<byte> key)
    {
        if (key.Length > EscapedKeyBytesMax) return null;
        Span<byte> decoded = stackalloc byte[EscapedKeyBytesMax];
        return node.Find(decoded[..JsonLiteral.Unescape(key, decoded)]);
    }
}
