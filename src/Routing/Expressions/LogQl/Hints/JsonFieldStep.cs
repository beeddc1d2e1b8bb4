using Weir.Routing.Expressions.Json;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary>Runs <c>| json</c> without arguments. Checks the whole line, but extracts only the fields that are tracked
/// in <see cref="LabelSlots"/>.</summary>
/// <remarks>The label <c>a_b</c> can come from the key <c>"a.b"</c> or from a nested object, and the first such field
/// counts. So keys are looked up in a <see cref="NameTree"/> instead of <see cref="JsonPaths"/>.</remarks>
internal sealed class JsonFieldStep(LabelSlots slots)
{
    private const int EscapedKeyBytesMax = 1024;

    private bool _hasUnreadKey;

    public StepOutcome Run(ReadOnlySpan<byte> line)
    {
        _hasUnreadKey = false;
        var json = LineFields.TrimJson(line);
        if (json is not [(byte)'{', ..] || !TryRead(json, slots.Tree, depth: 1)) slots.SetError(LogPipeline.JsonError);
        return _hasUnreadKey ? StepOutcome.Undecided : StepOutcome.Passed;
    }

    /// <param name="prefix">The trie node for the keys of the enclosing objects; null if no wanted label starts with
    /// them.</param>
    private bool TryRead(ReadOnlySpan<byte> json, NameTree? prefix, int depth)
    {
        var isWhole = true;
        var members = new LenientJson(json);
        while (members.Read() && !members.IsUnreadable)
        {
            var key = members.Key;
            var name = prefix is null || (!key.IsEmpty && !members.IsKeyEscaped && prefix.Excludes(key[0]))
                ? null : Follow(prefix, key, members.IsKeyEscaped);
            if (members.Value[0] == '{')
            {
                var inner = name?.Step('_');
                if (depth < LineFields.JsonDepthMax && (inner is not null || members.IsFlawedObject))
                    isWhole &= TryRead(members.Value, inner, depth + 1);
            }
            else if (name is not null && LineFields.IsScalar(members.Value))
            {
                var slot = slots.GetTarget(name.Index);
                if (slot >= 0 && !slots.IsSet(slot)) slots.SetJson(slot, members.Value);
            }
        }

        return isWhole && members.IsComplete;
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
        return Follow(prefix, decoded[..LenientJson.DecodeString(key, decoded)], isEscaped: false);
    }
}
