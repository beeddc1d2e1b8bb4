using System.Buffers;
using System.Text;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>A <c>location</c> block, which builds a source map's path or URL from a script's URL and a release. The
/// sender controls both, so neither may escape from the location.</summary>
internal sealed class MapLocation
{
    private readonly string _prefix;
    private readonly GoTemplate _path;

    public MapLocation(SourceMapLocationOptions options)
    {
        _prefix = options.Prefix;
        _path = GoTemplate.TryCompile(options.Path, out var path, out var error)
            // Unreachable: validation compiled the template.
            ? path : throw new ArgumentException(error, nameof(options));
        IsRemote = options.Path.StartsWith("http://", StringComparison.Ordinal)
            || options.Path.StartsWith("https://", StringComparison.Ordinal);
        if (IsRemote && RootOf("1") is { } one && RootOf("2") is { } other && IsSameServer(one, other)) Server = one;
    }

    public bool IsRemote { get; }

    /// <summary>The server of a remote location. Null for a folder, or if the release is part of the host
    /// name.</summary>
    public Uri? Server { get; }

    public static bool IsSameServer(Uri one, Uri other) =>
        (one.Scheme, one.IdnHost, one.Port) == (other.Scheme, other.IdnHost, other.Port);

    public bool IsFor(string script) =>
        script.Length > 0 && script.StartsWith(_prefix, StringComparison.Ordinal) && !script.EndsWith('/');

    /// <returns>Null if the script's path would escape from the folder.</returns>
    public string? FileOf(string script, string release)
    {
        if (PartsOf(script) is not { } parts || Render(Clean(release)) is not { } folder) return null;
        var file = Path.Join([folder, .. parts]) + ".map";
        return parts.Contains("..") || file.Contains('\0', StringComparison.Ordinal) ? null : file;
    }

    /// <returns>Null if the script's path would escape from the location.</returns>
    public Uri? UrlOf(string script, string release)
    {
        if (PartsOf(script) is not { } escaped || RootOf(release) is not { } root) return null;
        var parts = Array.ConvertAll(escaped, Uri.UnescapeDataString);
        if (parts.Any(part => part == ".." || part.AsSpan().ContainsAny('/', '\\'))) return null;
        var below = string.Join('/', parts.Select(Uri.EscapeDataString));
        return Uri.TryCreate(
            $"{root.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{below}.map{root.Query}", UriKind.Absolute, out var url)
            ? url : null;
    }

    /// <summary>Sanitizes a release name as Alloy does, so that the same folders are found.</summary>
    private static string Clean(string release) =>
        string.Concat(release.Where(letter => letter is not ('/' or '\\'))).TrimStart('.');

    /// <returns>The path segments after the prefix. Null if there are none, because the map would then be outside the
    /// location.</returns>
    private string[]? PartsOf(string script)
    {
        var path = script.Split('?')[0];
        if (path.Length < _prefix.Length) return null;
        string[] parts = [.. path[_prefix.Length..].Split('/').Where(part => part is not ("" or "."))];
        return parts.Length > 0 ? parts : null;
    }

    private Uri? RootOf(string release) =>
        Uri.TryCreate(Render(Uri.EscapeDataString(Clean(release))), UriKind.Absolute, out var root) ? root : null;

    private string? Render(string release)
    {
        var text = new ArrayBufferWriter<byte>();
        var surroundings = new TemplateSurroundings(0, TimeZoneInfo.Utc, _ => null, new TemplateChance(Random.Shared));
        return _path.TryExecute(new ReleaseData(release), surroundings, text, out _)
            ? Encoding.UTF8.GetString(text.WrittenSpan) : null;
    }

    private sealed class ReleaseData(string release) : ITemplateData
    {
        public bool TryGet(string name, out object? value) => All().TryGetValue(name, out value);

        public SortedDictionary<string, object?> All() => new(StringComparer.Ordinal) { ["Release"] = release };
    }
}
