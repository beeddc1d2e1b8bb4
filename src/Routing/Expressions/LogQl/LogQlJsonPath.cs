using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.Json;

namespace Weir.Routing.Expressions.LogQl;

internal enum JsonLookup : byte { Missing, Found, Unreadable }

/// <summary>The path of a value in a JSON line: <c>request.headers["User-Agent"]</c>, <c>servers[0]</c>.</summary>
/// <param name="steps">The steps of the path. Each is a field name or an array index.</param>
internal sealed class LogQlJsonPath(IReadOnlyList<(string? Name, int Index)> steps)
{
    private const int EscapedKeyBytesMax = 1024;

    /// <summary>The field name of each step as UTF-8; null for an array index.</summary>
    private readonly byte[]?[] _keys =
        [.. steps.Select(step => step.Name is null ? null : Encoding.UTF8.GetBytes(step.Name))];

    /// <returns>Null if the path is malformed.</returns>
    public static LogQlJsonPath? Parse(string text)
    {
        var steps = new List<(string?, int)>();
        for (var rest = text.AsSpan().Trim(); !rest.IsEmpty;)
        {
            int end;
            if (rest.StartsWith("[\""))
            {
                if ((end = rest.IndexOf("\"]")) < 2) return null;
                steps.Add((rest[2..end].ToString(), 0));
                rest = rest[(end + 2)..];
            }
            else if (rest[0] == '[')
            {
                if ((end = rest.IndexOf(']')) < 0
                    || !int.TryParse(rest[1..end], NumberStyles.None, CultureInfo.InvariantCulture, out var index))
                    return null;
                steps.Add((null, index));
                rest = rest[(end + 1)..];
            }
            else
            {
                if (steps.Count > 0 && rest[0] == '.') rest = rest[1..];
                if ((end = rest.IndexOfAny('.', '[')) < 0) end = rest.Length;
                if (end == 0) return null;
                steps.Add((rest[..end].ToString(), 0));
                rest = rest[end..];
            }
        }

        return steps.Count > 0 ? new LogQlJsonPath(steps) : null;
    }

    /// <summary>Finds the value in a line. As in Loki, the first match is used, and malformed JSON elsewhere in the
    /// line is ignored.</summary>
    /// <param name="value">The raw value, for <see cref="LenientJson.Decode"/>; empty unless it is found.</param>
    public JsonLookup Find(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> value)
    {
        value = default;
        var json = LineFields.TrimJson(line);
        return json is [] or [(byte)'{' or (byte)'[' or (byte)'"', ..]
            ? Follow(json, 0, out value) : JsonLookup.Unreadable;
    }

    private static bool IsEscapedKey(ReadOnlySpan<byte> escaped, ReadOnlySpan<byte> key)
    {
        if (escaped.Length > EscapedKeyBytesMax) return false;
        Span<byte> decoded = stackalloc byte[escaped.Length];
        return key.SequenceEqual(decoded[..LenientJson.DecodeString(escaped, decoded)]);
    }

    private JsonLookup Follow(ReadOnlySpan<byte> json, int step, out ReadOnlySpan<byte> value)
    {
        value = default;
        var key = _keys[step];
        if (step == LineFields.JsonDepthMax || !json.StartsWith(key is null ? "["u8 : "{"u8)) return JsonLookup.Missing;
        var members = new LenientJson(json);
        for (var index = 0; members.Read(); index++)
        {
            var isNamed = key is null ? index == steps[step].Index
                : members.IsKeyEscaped ? IsEscapedKey(members.Key, key) : members.Key.SequenceEqual(key);
            if (!isNamed) continue;
            if (step == _keys.Length - 1)
            {
                if (members.IsUnreadable) return JsonLookup.Unreadable;
                value = members.Value;
                return JsonLookup.Found;
            }

            var lookup = Follow(members.Value, step + 1, out value);
            if (lookup != JsonLookup.Missing) return lookup;
        }

        return JsonLookup.Missing;
    }
}
