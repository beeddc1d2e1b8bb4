using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>Downloads scripts and source maps. Each URL, including a redirect's, is checked just before it is
/// requested.</summary>
internal sealed class MapDownloader(TimeSpan timeout, SourceMapEvents events, TimeProvider time) : IDisposable
{
    /// <summary>Maximum size of a script or source map after decompression.</summary>
    public const int FileBytesMax = 32 * 1024 * 1024;

    private const int RedirectsMax = 5;
    private const int ChunkBytes = 64 * 1024;

    private static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(1);

    private readonly HttpClient _client = HttpClients.Create(
        new HttpClientOptions { FollowRedirects = false, Proxy = new ProxyOptions { FromEnvironment = true } }, time);

    public static SourceMapException TooLarge() =>
        new("size", $"the script or its map is larger than {FileBytesMax} bytes; build the map without sourcesContent");

    /// <param name="mayAsk">Returns whether a URL may be requested.</param>
    /// <exception cref="SourceMapException">The URL is not allowed, the download failed, or the file is too
    /// large.</exception>
    public async Task<ReadOnlyMemory<byte>> GetAsync(Uri url, Func<Uri, bool> mayAsk, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(
            timeout > TimeSpan.Zero && timeout < TimeoutMax ? timeout : TimeoutMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            for (var redirects = 0; ; redirects++)
            {
                if (!mayAsk(url))
                    throw new SourceMapException("origin", $"download_from_origins does not list {url.Host}");
                using var answer = await AskAsync(url, either.Token);
                if (answer.StatusCode == HttpStatusCode.OK) return await ReadAsync(answer.Content, either.Token);
                if ((int)answer.StatusCode / 100 != 3 || redirects == RedirectsMax
                    || !Uri.TryCreate(url, answer.Headers.Location, out var next))
                {
                    throw new SourceMapException("download",
                        $"{url.Host} returned {(int)answer.StatusCode}; publish the map there, or add a location");
                }

                url = next;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new SourceMapException("download", $"{url.Host} timed out; raise download_timeout");
        }
        catch (Exception failed)
            when (failed is HttpRequestException or IOException or InvalidDataException or UriFormatException)
        {
            throw new SourceMapException("download", $"the download failed: {FailureText.Of(failed)}");
        }
    }

    public void Dispose() => _client.Dispose();

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContent content, CancellationToken cancel)
    {
        if (content.Headers.ContentLength > FileBytesMax) throw TooLarge();
        var body = await content.ReadAsStreamAsync(cancel);
        await using var source = content.Headers.ContentEncoding.Contains("gzip")
            ? new GZipStream(body, CompressionMode.Decompress) : body;
        using var file = new MemoryStream();
        var chunk = new byte[ChunkBytes];
        while (await source.ReadAsync(chunk, cancel) is > 0 and var read)
        {
            if (file.Length + read > FileBytesMax) throw TooLarge();
            file.Write(chunk, 0, read);
        }

        return file.GetBuffer().AsMemory(0, (int)file.Length);
    }

    private async Task<HttpResponseMessage> AskAsync(Uri url, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, UserInfo.Without(url));
        request.Headers.AcceptEncoding.ParseAdd("gzip");
        if (UserInfo.Of(url) is { } user) // only URLs from a configured location block can have credentials
        {
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}")));
        }

        var status = "?";
        try
        {
            var answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
            status = ((int)answer.StatusCode).ToString(CultureInfo.InvariantCulture);
            return answer;
        }
        finally
        {
            events.Downloaded(url, status);
        }
    }
}
