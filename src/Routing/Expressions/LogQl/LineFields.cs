using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>The fields of a line, as the parsers of LogQL find them.</summary>
internal static class LineFields
{
    /// <summary>The deepest nesting of a JSON line that is read.</summary>
    public const int JsonDepthMax = 64;

    /// <summary>The key under which <c>stage.pack</c> stores the original line.</summary>
    private const string PackedLine = "_entry";

    /// <summary>Reports the scalar values of a JSON object at any depth. Each is named by its path, joined with
    /// underscores.</summary>
    /// <returns>False if the line is not a valid JSON object. The fields before the error are still reported.</returns>
    public static bool TryReadJson(ReadOnlySpan<byte> line, Action<string, string> found) =>
        TryWalkJson(line, (path, value) => found(NameOf(path.Aggregate(JoinKeys)), value));

    /// <summary>Reports the scalar values of a JSON object at any depth, each with the keys that lead to it.</summary>
    /// <param name="found">Called with the keys and the value. The list of keys is reused for the next call.</param>
    /// <returns>False if the line is not a valid JSON object. The fields before the error are still reported.</returns>
    public static bool TryWalkJson(ReadOnlySpan<byte> line, Action<List<string>, string> found)
    {
        var json = TrimJson(line);
        return json is [(byte)'{', ..] && TryWalk(json, [], found);
    }

    public static ReadOnlySpan<byte> TrimJson(ReadOnlySpan<byte> line) => line[JsonScanner.SkipSpace(line, 0)..];

    /// <summary>Whether a JSON value can become a label. Arrays, objects and null cannot.</summary>
    public static bool IsScalar(ReadOnlySpan<byte> value) => value[0] is not ((byte)'{' or (byte)'[' or (byte)'n');

    /// <summary>Undoes <c>stage.pack</c>: reports the labels that were packed into a JSON line.</summary>
    /// <param name="packed">The original line; null if the object was not written by <c>stage.pack</c>.</param>
    /// <returns>False if the line is neither empty nor a valid JSON object.</returns>
    public static bool TryUnpack(ReadOnlySpan<byte> line, Action<string, string> found, out string? packed)
    {
        packed = null;
        var json = TrimJson(line);
        if (json is not [(byte)'{', ..]) return line.IsEmpty;
        var labels = new List<Label>();
        var members = new LenientJson(json);
        while (members.Read() && !members.IsUnreadable)
        {
            if (members.Value[0] != '"') continue;
            var name = DecodeKey(members);
            if (name != PackedLine) labels.Add(new Label(NameOf(name), TextOf(members.Value)));
            else if (JsonScanner.ReadValue(members.Value, 0, 0) == JsonScanner.Malformed) return false;
            else packed = Unescape(members.Value[1..^1]);
        }

        if (members.IsComplete && packed is not null) labels.ForEach(label => found(label.Name, label.Value));
        return members.IsComplete;
    }

    /// <param name="isStrict">If true, reading stops at the first word that is not a pair. Otherwise such words are
    /// skipped.</param>
    /// <returns>False if the line has a word that is not a pair.</returns>
    public static bool TryReadLogfmt(ReadOnlySpan<byte> line, bool isStrict, Action<string, string> found)
    {
        var pairs = new LogfmtScanner(line);
        do
        {
            while (pairs.TryNext(out var pair))
            {
                var value = Encoding.UTF8.GetString(line.Slice(pair.ValueStart, pair.ValueLength));
                // Regex.Unescape can decode the value, because the scanner accepts only JSON's escapes, which mean the
                // same in a regular expression.
                found(Encoding.UTF8.GetString(line.Slice(pair.KeyStart, pair.KeyLength)),
                    pair.IsEscaped ? Regex.Unescape(value) : value);
            }
        }
        while (!isStrict && pairs.TrySkipWord());
        return !pairs.IsMalformed;
    }

    /// <summary>Converts the name of a field to a valid label name.</summary>
    public static string NameOf(string field)
    {
        if (LabelText.IsName(field)) return field;
        var name = new StringBuilder(field.Length);
        foreach (var rune in field.Trim().EnumerateRunes())
            name.Append(rune.IsAscii && Rune.IsLetterOrDigit(rune) ? (char)rune.Value : '_');
        return name.Length > 0 && char.IsAsciiDigit(name[0]) ? $"_{name}" : name.ToString();
    }

    /// <summary>Decodes a JSON value to text: a string loses its quotes and escapes, and null becomes "".</summary>
    /// <param name="value">The raw value, as <see cref="LenientJson"/> found it in the line.</param>
    public static string TextOf(ReadOnlySpan<byte> value)
    {
        var text = new byte[value.Length];
        return Encoding.UTF8.GetString(text, 0, LenientJson.Decode(value, text));
    }

    private static string Unescape(ReadOnlySpan<byte> escaped)
    {
        var text = new byte[escaped.Length];
        return Encoding.UTF8.GetString(text, 0, JsonLiteral.Unescape(escaped, text));
    }

    private static string DecodeKey(in LenientJson members)
    {
        if (!members.IsKeyEscaped) return Encoding.UTF8.GetString(members.Key);
        var text = new byte[members.Key.Length];
        return Encoding.UTF8.GetString(text, 0, LenientJson.DecodeString(members.Key, text));
    }

    private static string JoinKeys(string prefix, string key) => prefix.Length == 0 ? key : $"{prefix}_{key}";

    private static bool TryWalk(ReadOnlySpan<byte> json, List<string> path, Action<List<string>, string> found)
    {
        var isWhole = true;
        var members = new LenientJson(json);
        while (members.Read() && !members.IsUnreadable)
        {
            path.Add(DecodeKey(members));
            // Continue after a malformed nested object. Loki's JSON parser skips the nested objects that a query does
            // not need, so an error in such an object must not hide later fields.
            if (members.Value[0] == '{' && path.Count < JsonDepthMax) isWhole &= TryWalk(members.Value, path, found);
            else if (IsScalar(members.Value)) found(path, TextOf(members.Value));
            path.RemoveAt(path.Count - 1);
        }

        return isWhole && members.IsComplete;
    }
}
