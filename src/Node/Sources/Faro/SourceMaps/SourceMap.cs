using System.Globalization;
using System.Text.Json;

namespace Weir.Node.Sources.Faro.SourceMaps;

/// <summary>A frame of a stack trace.</summary>
/// <param name="Line">From 1.</param>
internal sealed record ScriptFrame(string Function, string Module, string File, long Line, long Column)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Function} ({Module}{(Module.Length > 0 ? "|" : "")}{File}:{Line}:{Column})");
}

/// <summary>A source map of version 3, plain or of sections. It keeps places and names, not the sources'
/// text.</summary>
/// <seealso href="https://tc39.es/ecma426/"/>
internal sealed class SourceMap
{
    /// <summary>Memory of one map: some four million places.</summary>
    private const long BytesMax = 96 * 1024 * 1024;

    private const int ObjectBytes = 32;

    private readonly List<Section> _sections = [];
    private readonly string _url;

    private SourceMap(string url) => (_url, Bytes) = (url, url.Length * sizeof(char));

    /// <summary>Memory that it takes, roughly.</summary>
    public long Bytes { get; private set; }

    /// <param name="url">What the names of its sources are relative to.</param>
    /// <exception cref="SourceMapException">It is none, or too large.</exception>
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

    /// <summary>Finds the last place at or before a frame's, as Alloy does.</summary>
    /// <returns>Null: the map has none.</returns>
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

    /// <param name="Line">Where its part of the script begins, from 0, as <paramref name="Column"/>.</param>
    private sealed record Section(
        int Line, int Column, Mapping[] Places, string[] Sources, string[] Names, string Root);
}
