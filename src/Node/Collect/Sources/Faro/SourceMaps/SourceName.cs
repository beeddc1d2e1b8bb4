using System.Globalization;
using System.Text;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>Resolves a source name of a source map for display in a stack frame, as Alloy does. <see cref="Uri"/> would
/// escape different characters, and rejects roots such as <c>webpack://</c>.</summary>
internal static class SourceName
{
    /// <param name="root">The map's <c>sourceRoot</c>.</param>
    /// <param name="mapUrl">The base URL if <paramref name="root"/> is empty.</param>
    public static string Resolve(string source, string root, string mapUrl)
    {
        if (source.StartsWith('/') || HasScheme(source)) return source;
        var url = root.Length > 0 ? root : mapUrl;
        if (!HasScheme(url) || url.Split("://", 2) is not [var scheme, var rest])
            return root.Length > 0 ? Clean($"{root}/{source}") : source;

        var end = rest.AsSpan().IndexOfAny('?', '#') is >= 0 and var mark ? mark : rest.Length;
        var start = rest.AsSpan(0, end).IndexOf('/') is >= 0 and var slash ? slash : end;
        var folder = Uri.UnescapeDataString(rest[start..end]);
        if (root.Length == 0) folder = folder[..(folder.LastIndexOf('/') + 1)];
        var path = Clean(folder.Length > 0 ? $"{folder}/{source}" : source);
        if (start > 0 && !path.StartsWith('/')) path = $"/{path}";
        return $"{scheme}://{rest[..start]}{Escape(path)}{rest[end..]}";
    }

    private static bool HasScheme(string text) =>
        text.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon && Uri.CheckSchemeName(text[..colon]);

    /// <summary>Removes <c>.</c>, <c>..</c> and double slashes from a path where possible.</summary>
    private static string Clean(string path)
    {
        var (parts, isRooted) = (new List<string>(), path.StartsWith('/'));
        foreach (var part in path.Split('/').Where(part => part is not ("" or ".")))
        {
            if (part == ".." && parts is [.., not ".."]) parts.RemoveAt(parts.Count - 1);
            else if (part != ".." || !isRooted) parts.Add(part);
        }

        return (isRooted ? "/" : "") + string.Join('/', parts);
    }

    private static string Escape(string path) => string.Concat(Encoding.UTF8.GetBytes(path).Select(unit =>
        char.IsAsciiLetterOrDigit((char)unit) || "-_.~$&+,/:;=@"u8.Contains(unit)
            ? $"{(char)unit}" : $"%{unit.ToString("X2", CultureInfo.InvariantCulture)}"));
}
