using System.Globalization;
using System.Text.Json;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>A frame of a stack trace.</summary>
/// <param name="Line">The line number, counted from 1.</param>
internal sealed record ScriptFrame(string Function, string Module, string File, long Line, long Column)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Function} ({Module}{(Module.Length > 0 ? "|" : "")}{File}:{Line}:{Column})");
}

/// <summary>A version 3 source map, plain or with sections. It keeps mappings and names, but not the sources'
/// text.</summary>
/// <seealso href="https://tc39.es/ecma426/"/>
internal sealed class SourceMap
{
    /// <summary>Memory limit of one map, enough for about four million mappings.</summary>
    private const long BytesMax = 96 * 1024 * 1024;

    private const int ObjectBytes = 32;

    private readonly List<Section> _sections = [];
    private readonly string _url;

    private SourceMap(string url) => (_url, Bytes) = (url, url.Length * sizeof(char));

    /// <summary>The approximate memory usage of the map.</summary>
    public long Bytes { get; private set; }

    /// <param name="url">The URL that source names are resolved against.</param>
    /// <exception cref="SourceMapException">The content is not a valid source map, or is too large.</exception>
    public static SourceMap Parse(ReadOnlyMemory<byte> content, string url)
    {
        try
        {
            using var json = JsonDocument.Parse(content);
            var (root, map) = (json.RootElement, new SourceMap(url));
            foreach (var section in ListOf(root, "sections"))
            {
                var offset = section.GetProperty("offset");
                map.Add(section.GetProperty("map"), offset.GetProperty("line").GetInt32(),
                    offset.GetProperty("column").GetInt32());
            }

            if (map._sections.Count == 0) map.Add(root, 0, 0);
            return map;
        }
        catch (Exception wrong)
            when (wrong is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new SourceMapException("malformed", $"invalid source map; rebuild it: {wrong.Message}");
        }
    }

    /// <summary>Resolves a stack frame with the last mapping at or before its position, as Alloy does.</summary>
    /// <returns>Null if the map has no such mapping.</returns>
    public ScriptFrame? Find(long line, long column)
    {
        var after = Mapping.CountWhile(
            _sections, one => one.Line + 1L < line || (one.Line + 1L == line && one.Column <= column));
        if (after == 0) return null;
        var section = _sections[after - 1];
        line -= section.Line;
        if (Mapping.Find(section.Places, line, line == 1 ? column - section.Column : column) is not { } place)
            return null;
        var name = section.Names.ElementAtOrDefault(place.Name) is { Length: > 0 } known ? known : "?";
        return new ScriptFrame(name, "", SourceName.Resolve(section.Sources[place.Source], section.Root, _url),
            place.SourceLine, place.SourceColumn);
    }

    private static JsonElement? MemberOf(JsonElement map, string name) =>
        map.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    private static IEnumerable<JsonElement> ListOf(JsonElement map, string name) =>
        MemberOf(map, name)?.EnumerateArray() ?? Enumerable.Empty<JsonElement>();

    private void Add(JsonElement map, int line, int column)
    {
        if (MemberOf(map, "version")?.GetInt32() is not (null or 3)) throw new FormatException("its version is not 3");
        var text = MemberOf(map, "mappings")?.GetString() ?? throw new FormatException("it has no mappings");
        var count = Mapping.CountIn(text);
        Hold(ObjectBytes * 6L + (long)count * Mapping.Bytes);
        string[] sources = [.. ListOf(map, "sources").Select(source => Held(source.GetString() ?? ""))];
        string[] names = [.. ListOf(map, "names").Select(name => Held(name.ToString()))];
        _sections.Add(new Section(line, column, Mapping.ReadAll(text, count, sources.Length), sources, names,
            Held(MemberOf(map, "sourceRoot")?.GetString() ?? "")));
    }

    private string Held(string text)
    {
        Hold(ObjectBytes + (long)text.Length * sizeof(char));
        return text;
    }

    private void Hold(long bytes)
    {
        Bytes += bytes;
        if (Bytes > BytesMax)
            throw new SourceMapException("size", $"the map needs more than {BytesMax} bytes; split the script");
    }

    /// <param name="Line">The line at which the section starts in the script. Line and <paramref name="Column"/> count
    /// from 0.</param>
    private sealed record Section(
        int Line, int Column, Mapping[] Places, string[] Sources, string[] Names, string Root);
}
