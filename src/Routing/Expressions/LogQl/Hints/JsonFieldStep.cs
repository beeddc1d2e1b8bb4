using Weir.Routing.Expressions.Json;
using static Weir.Routing.Expressions.Json.JsonScanner;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary><c>| json</c> without arguments. Checks the whole line, and takes only the fields that have a slot.
/// </summary>
/// <remarks><c>a_b</c> can be spelled <c>"a.b"</c> or nested, and the first such field counts, so it follows a
/// <see cref="NameTree"/> instead of <see cref="JsonPaths"/>.</remarks>
internal sealed class JsonFieldStep(LabelSlots slots)
{
    /// <summary>Leaves the scanner as many levels as a query follows.</summary>
    public const int StartDepth = DepthMax - LineFields.JsonDepthMax;

    private const int EscapedKeyBytesMax = 1024;

    // By slot. They are copied only when the rest of the line has proved valid.
    private readonly JsonToken[] _found = new JsonToken[slots.Names.Count];
    private bool _hasUnreadKey;

    public StepOutcome Run(ReadOnlySpan<byte> line)
    {
        Array.Clear(_found);
        _hasUnreadKey = false;
        var at = SkipSpace(line, 0);
        at = IsAt(line, at, (byte)'{') ? ReadObject(line, at + 1, slots.Tree, StartDepth + 1) : Malformed;
        if (at == Malformed || SkipSpace(line, at) != line.Length)
        {
            slots.SetError(LogPipeline.JsonError);
            return StepOutcome.Passed;
        }

        if (_hasUnreadKey || !JsonLiteral.IsUnicode(line)) return StepOutcome.Undecided;
        for (var slot = 0; slot < _found.Length; slot++)
        {
            var token = _found[slot];
            if (token.Kind != JsonTokenKind.Missing)
                slots.Set(slot, line.Slice(token.Start, token.Length), token.IsEscaped);
        }

        return StepOutcome.Passed;
    }

    /// <param name="at">Behind the opening brace.</param>
    /// <param name="prefix">Where the keys of the enclosing objects lead.</param>
    private int ReadObject(ReadOnlySpan<byte> json, int at, NameTree prefix, int depth)
    {
        at = SkipSpace(json, at);
        if (IsAt(json, at, (byte)'}')) return at + 1;
        while (true)
        {
            if (!IsAt(json, at, (byte)'"')) return Malformed;
            var end = ReadString(json, at + 1, out var isEscaped);
            if (end == Malformed) return Malformed;
            var name = prefix.Excludes(json[at + 1]) ? null : Follow(prefix, json[(at + 1)..(end - 1)], isEscaped);
            at = SkipSpace(json, end);
            if (!IsAt(json, at, (byte)':')) return Malformed;
            at = SkipSpace(json, at + 1);
            at = name is null ? ReadValue(json, at, depth) : ReadField(json, at, name, depth);
            if (at == Malformed) return Malformed;
            at = SkipSpace(json, at);
            if (!IsAt(json, at, (byte)',')) return IsAt(json, at, (byte)'}') ? at + 1 : Malformed;
            at = SkipSpace(json, at + 1);
        }
    }

    private int ReadField(ReadOnlySpan<byte> json, int at, NameTree name, int depth)
    {
        if (IsAt(json, at, (byte)'{') && depth < DepthMax && name.Step('_') is { } prefix)
            return ReadObject(json, at + 1, prefix, depth + 1);
        var end = ReadValue(json, at, depth);
        var slot = slots.GetTarget(name.Index);
        if (end == Malformed || slot < 0 || slots.IsSet(slot) || _found[slot].Kind != JsonTokenKind.Missing) return end;
        var token = TokenOf(json, at, end);
        if (token.Kind is not (JsonTokenKind.Container or JsonTokenKind.Null)) _found[slot] = token;
        return end;
    }

    private NameTree? Follow(NameTree prefix, ReadOnlySpan<byte> key, bool isEscaped)
    {
        if (isEscaped) return FollowEscaped(prefix, key);
        if (NameTree.CanFollow(key)) return prefix == slots.Tree ? prefix.FollowFirst(key) : prefix.Follow(key);
        _hasUnreadKey = true;
        return null;
    }

    private NameTree? FollowEscaped(NameTree prefix, ReadOnlySpan<byte> key)
    {
        Span<byte> decoded = key.Length <= EscapedKeyBytesMax ? stackalloc byte[key.Length] : new byte[key.Length];
        return Follow(prefix, decoded[..JsonLiteral.Unescape(key, decoded)], isEscaped: false);
    }
}
