using System.Text;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>Finds a script's source map: in local folders, then on map servers, then at the script's
/// <c>sourceMappingURL</c>.</summary>
internal sealed class MapLoader(SourceMapOptions options, SourceMapEvents events, TimeProvider time) : IDisposable
{
    private readonly MapLocation[] _locations =
        [.. options.Locations.Select(one => new MapLocation(one)).OrderBy(location => location.IsRemote)];

    private readonly ListedOrigin[] _origins = [.. options.Origins.Select(ListedOrigin.Parse).OfType<ListedOrigin>()];
    private readonly MapDownloader _downloader = new(options.DownloadTimeout, events, time);

    /// <summary>Whether a location or a listed origin covers the script. Counts scripts that fail only because their
    /// origin is not listed.</summary>
    public bool HasPlaceFor(string script)
    {
        if (_locations.Any(location => location.IsFor(script))) return true;
        if (DownloadOf(script) is not { } url) return false;
        if (IsListed(url)) return true;
        events.Unlisted(script);
        return false;
    }

    /// <returns>Null if no readable source map was found. Failures are counted in the metrics.</returns>
    public async Task<SourceMap?> LoadAsync(string script, string release, CancellationToken cancel)
    {
        foreach (var location in _locations.Where(location => location.IsFor(script)))
        {
            var loading = location.IsRemote
                ? DownloadAsync(location, script, release, cancel) : ReadAsync(location, script, release, cancel);
            if (await CountFailureAsync(script, loading) is { } map) return map;
        }

        return DownloadOf(script) is { } url && IsListed(url)
            ? await CountFailureAsync(script, FollowAsync(url, cancel)) : null;
    }

    public void Dispose() => _downloader.Dispose();

    /// <summary>Reads the last line of a script: <c>//# sourceMappingURL=app.js.map</c>.</summary>
    /// <returns>Null if the script does not refer to a source map.</returns>
    private static string? MapNamedBy(ReadOnlySpan<byte> script)
    {
        var name = " sourceMappingURL="u8;
        var at = script.LastIndexOf(name);
        if (at < 0 || !(script[..at].EndsWith("//#"u8) || script[..at].EndsWith("//@"u8))) return null;
        var value = script[(at + name.Length)..].Trim(" \t\r\n"u8);
        return value.IsEmpty || value.ContainsAny(" \t\r\n"u8) ? null : Encoding.UTF8.GetString(value);
    }

    private static byte[] ContentOf(string dataUrl)
    {
        if (dataUrl.Split(',', 2) is [var type, var escaped])
        {
            var content = Uri.UnescapeDataString(escaped);
            if (!type.EndsWith(";base64", StringComparison.Ordinal)) return Encoding.UTF8.GetBytes(content);
            var bytes = new byte[content.Length];
            if (Convert.TryFromBase64String(content, bytes, out var length)) return bytes[..length];
        }

        throw new SourceMapException("malformed", "the inline source map is not a valid data URL; rebuild it");
    }

    private static SourceMapException Outside() => new("path", "the script's path is outside the location");

    private Uri? DownloadOf(string script) =>
        options.Downloads && Uri.TryCreate(script, UriKind.Absolute, out var url) && ListedOrigin.IsHttp(url)
            ? url : null;

    private bool IsListed(Uri url) => _origins.Any(origin => origin.Has(url));

    private async Task<SourceMap?> CountFailureAsync(string script, Task<SourceMap?> loading)
    {
        try
        {
            return await loading;
        }
        catch (SourceMapException failed)
        {
            events.Failed(script, failed.Reason, failed.Message);
            return null;
        }
    }

    private async Task<SourceMap?> ReadAsync(
        MapLocation location, string script, string release, CancellationToken cancel)
    {
        var status = "invalid_path";
        try
        {
            var file = new FileInfo(location.FileOf(script, release) ?? throw Outside());
            status = "not_found";
            if (!file.Exists) return null;
            status = "error";
            // Get the size of the link's target, because files mounted from a ConfigMap are symbolic links. A pipe or
            // device has size 0, and is not opened.
            var length = (file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file).Length;
            if (length > MapDownloader.FileBytesMax) throw MapDownloader.TooLarge();
            var content = length == 0 ? [] : await File.ReadAllBytesAsync(file.FullName, cancel);
            status = "ok";
            return SourceMap.Parse(content, script);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new SourceMapException("file", $"the map cannot be read: {failed.Message}");
        }
        finally
        {
            events.LookedForFile(script, status);
        }
    }

    private async Task<SourceMap?> DownloadAsync(
        MapLocation location, string script, string release, CancellationToken cancel)
    {
        var content = await _downloader.GetAsync(
            location.UrlOf(script, release) ?? throw Outside(),
            url => (location.Server is { } server && MapLocation.IsSameServer(server, url)) || IsListed(url), cancel);
        return SourceMap.Parse(content, script);
    }

    private async Task<SourceMap?> FollowAsync(Uri script, CancellationToken cancel)
    {
        if (MapNamedBy((await _downloader.GetAsync(script, IsListed, cancel)).Span) is not { } named) return null;
        if (named.StartsWith("data:", StringComparison.Ordinal))
            return SourceMap.Parse(ContentOf(named), $"{script.OriginalString}.map");
        if (!Uri.TryCreate(script, named, out var url))
            throw new SourceMapException("malformed", "the script's sourceMappingURL is invalid; rebuild it");
        return SourceMap.Parse(await _downloader.GetAsync(url, IsListed, cancel), url.AbsoluteUri);
    }
}
