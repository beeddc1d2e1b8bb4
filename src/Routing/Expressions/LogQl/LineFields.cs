using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>The fields of a line, as the parsers of LogQL find them.</summary>
internal static class LineFields
{
    /// <summary>Nesting of a JSON line that is followed.</summary>
    public const int JsonDepthMax = 64;

    /// <summary>What <c>stage.pack</c> calls the line.</summary>
    private const string PackedLine = "_entry";

    /// <summary>Values in objects at any depth, named by their path with underscores.</summary>
    /// <returns>False when the line is no JSON object.</returns>
    public static bool TryReadJson(ReadOnlySpan<byte> line, Action<string, string> found) => TryRead(line, root =>
    {
        if (root.ValueKind == JsonValueKind.Object) Flatten("", root, found);
        return root.ValueKind == JsonValueKind.Object;
    });

    /// <param name="found">Gets each label; "" where the line has nothing at its path.</param>
    /// <returns>False when the line is no JSON.</returns>
    public static bool TryReadJson(
        ReadOnlySpan<byte> line, IEnumerable<(string Label, LogQlJsonPath Path)> wanted,
        Action<string, string> found) =>
        TryRead(line, root =>
        {
            foreach (var (label, path) in wanted) found(label, path.Follow(root) is { } value ? TextOf(value) : "");
            return true;
        });

    /// <param name="packed">Null when the object is not one of <c>stage.pack</c>.</param>
    /// <returns>False when the line is no JSON object.</returns>
    public static bool TryUnpack(ReadOnlySpan<byte> line, Action<string, string> found, out string? packed)
    {
        string? entry = null;
        var isObject = TryRead(line, root =>
        {
            if (!root.TryGetProperty(PackedLine, out var text) || text.ValueKind != JsonValueKind.String) return true;
            entry = text.GetString();
            foreach (var field in root.EnumerateObject())
            {
                if (field.Value.ValueKind == JsonValueKind.String && field.Name != PackedLine)
                    found(NameOf(field.Name), TextOf(field.Value));
            }

            return true;
        });
        packed = entry;
        return isObject;
    }

    /// <param name="isStrict">It ends at the first word that is no pair; else that word is left out.</param>
    /// <returns>False when there was such a word.</returns>
    public static bool TryReadLogfmt(ReadOnlySpan<byte> line, bool isStrict, Action<string, string> found)
    {
        var pairs = new LogfmtScanner(line);
        do
        {
            while (pairs.TryNext(out var pair))
            {
                var value = Encoding.UTF8.GetString(line.Slice(pair.ValueStart, pair.ValueLength));
                // The scanner lets only JSON's escapes through, and those mean the same in a regular expression.
                found(Encoding.UTF8.GetString(line.Slice(pair.KeyStart, pair.KeyLength)),
                    pair.IsEscaped ? Regex.Unescape(value) : value);
            }
        }
        while (!isStrict && pairs.TrySkipWord());
        return !pairs.IsMalformed;
    }

    /// <summary>The label that a field becomes.</summary>
    public static string NameOf(string field)
    {
        if (LabelText.IsName(field)) return field;
        var name = new StringBuilder(field.Length);
        foreach (var rune in field.Trim().EnumerateRunes())
            name.Append(rune.IsAscii && Rune.IsLetterOrDigit(rune) ? (char)rune.Value : '_');
        return name.Length > 0 && char.IsAsciiDigit(name[0]) ? $"_{name}" : name.ToString();
    }

    private static bool TryRead(ReadOnlySpan<byte> line, Func<JsonElement, bool> read)
    {
        // Most lines that are no JSON are told without an exception.
        if (line.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..] text
            || text.TrimEnd(" \t\r\n"u8)[^1] != (text[0] == '{' ? '}' : ']')) return false;
        try
        {
            using var document = JsonDocument.Parse(line.ToArray(), new() { MaxDepth = JsonDepthMax });
            return read(document.RootElement);
        }
        // InvalidOperationException: it is no object, or a string of it holds half a surrogate pair.
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static void Flatten(string prefix, JsonElement element, Action<string, string> found)
    {
        foreach (var property in element.EnumerateObject())
        {
            var name = prefix.Length == 0 ? property.Name : $"{prefix}_{property.Name}";
            if (property.Value.ValueKind == JsonValueKind.Object) Flatten(name, property.Value, found);
            else if (property.Value.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
                found(NameOf(name), TextOf(property.Value));
        }
    }

    public static string TextOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.String => element.GetString()!,
        JsonValueKind.Null => "",
        _ => element.GetRawText(),
    };
}
