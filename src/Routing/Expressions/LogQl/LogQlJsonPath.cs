using System.Globalization;
using System.Text.Json;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Where a value stands in a JSON line: <c>request.headers["User-Agent"]</c>, <c>servers[0]</c>.</summary>
/// <param name="steps">Names of fields, and places in arrays.</param>
internal sealed class LogQlJsonPath(IReadOnlyList<(string? Name, int Index)> steps)
{
    /// <summary>A step without a name is a place in an array.</summary>
    public IReadOnlyList<(string? Name, int Index)> Steps => steps;

    /// <returns>Null when it is malformed.</returns>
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

    /// <returns>Null when there is nothing.</returns>
    public JsonElement? Follow(JsonElement element)
    {
        foreach (var (name, index) in steps)
        {
            if (name is null)
            {
                if (element.ValueKind != JsonValueKind.Array || index >= element.GetArrayLength()) return null;
                element = element[index];
            }
            else if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element))
                return null;
        }

        return element;
    }
}
