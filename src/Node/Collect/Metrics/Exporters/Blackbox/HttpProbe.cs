using System.Net;
using System.Text;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>The <c>http</c> prober, which sends a request over a new connection, and times each phase.</summary>
internal sealed class HttpProbe(HttpProbeOptions options, Probe probe)
{
    private const int RedirectsMax = 10;

    /// <summary>Default size limit for a body that must be buffered for regular expressions.</summary>
    private const int BodyBytesMax = 16 * 1024 * 1024;

    private static readonly Family Duration = Family.Gauge(
        "probe_http_duration_seconds", "Duration of http request by phase, summed over all redirects");

    private static readonly Family ContentLength = Family.Gauge(
        "probe_http_content_length", "Length of http content response");

    private static readonly Family BodyLength = Family.Gauge(
        "probe_http_uncompressed_body_length", "Length of uncompressed response body");

    private static readonly Family Redirects = Family.Gauge("probe_http_redirects", "The number of redirects");

    private static readonly Family HasTls = Family.Gauge(
        "probe_http_ssl", "Indicates if SSL was used for the final redirect");

    private static readonly Family StatusCode = Family.Gauge("probe_http_status_code", "Response HTTP status code");

    private static readonly Family HttpVersion = Family.Gauge(
        "probe_http_version", "Returns the version of HTTP of the probe response");

    private static readonly Family LastModified = Family.Gauge("probe_http_last_modified_timestamp_seconds",
        "Returns the Last-Modified HTTP response header in unixtime");

    private readonly TlsFacts _tls = new();
    private double _resolveSeconds, _transferSeconds;
    private int _redirects;
    private long _bodyLength;

    /// <returns>Whether the response meets the module's conditions.</returns>
    /// <exception cref="HttpRequestException">No response was received.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        var text = probe.Target.Contains("://", StringComparison.Ordinal) ? probe.Target : "http://" + probe.Target;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)) return probe.Fail($"{text} is not a valid URL");
        IPAddress? address = null;
        if (!options.LeavesNameToProxy || ConfiguredProxy.From(options.Client.Proxy) is null)
        {
            (address, _resolveSeconds) = await probe.ResolveAsync(url.IdnHost, options.Route, cancel);
            if (address is null) return false;
        }

        var body = options.BodyFile.Length > 0
            ? await File.ReadAllBytesAsync(options.BodyFile, cancel) : Encoding.UTF8.GetBytes(options.Body);
        var hop = new ProbeHop(url, new HttpMethod(options.Method.ToUpperInvariant()), body);
        var connections = new ProbeConnections(options, probe, url, address, _tls);
        using var client = new HttpMessageInvoker(
            new CredentialsHandler(Credentials.From(options.Client, TimeProvider.System), options.Client, connections));
        HttpResponseMessage? answer = null;
        try
        {
            while (true)
            {
                using var request = RequestFor(hop);
                if (RedirectHandler.IsSameServer(url, hop.Url)) Authorize(request, url);
                else if (!IsInDomainOf(url, request))
                {
                    RedirectHandler.WithholdCredentials(request);
                    request.Headers.Remove("Cookie");
                }

                if (!hop.KeepsHost) request.Headers.Host = null;
                answer?.Dispose();
                answer = await client.SendAsync(request, cancel);
                var follows = options.Client.FollowRedirects && !options.StaysPut && _redirects < RedirectsMax;
                if (!follows || hop.Follow(answer) is not { } next) break;
                _redirects++;
                hop = next;
            }

            return await JudgeAsync(answer, hop.Url, cancel);
        }
        finally
        {
            AddTo(probe.Page, answer, hop.Url, connections);
            answer?.Dispose();
        }
    }

    private HttpRequestMessage RequestFor(ProbeHop hop)
    {
        var request = new HttpRequestMessage(hop.Method, UserInfo.Without(hop.Url))
        {
            Version = HttpClients.VersionOf(options.Client),
            VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
        };
        if (!hop.Body.IsEmpty) request.Content = new ReadOnlyMemoryContent(hop.Body);
        foreach (var (name, value) in options.Headers)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content?.Headers.TryAddWithoutValidation(name, value);
        }

        if (!request.Headers.NonValidated.Contains("User-Agent"))
            request.Headers.TryAddWithoutValidation("User-Agent", HttpClients.UserAgent);
        return request;
    }

    /// <summary>Adds the user name and password from the target's URL as basic authentication. Credentials that the
    /// module configures take precedence.</summary>
    private static void Authorize(HttpRequestMessage request, Uri target)
    {
        if (UserInfo.Of(target) is not { } user || request.Headers.NonValidated.Contains("Authorization")) return;
        request.Headers.Authorization = Credentials.Basic(user.UserName, user.Password);
    }

    /// <summary>Whether a redirected request goes to the target's host or one of its subdomains, on any port. For
    /// example, <c>www.example.com</c> is in the domain of <c>example.com</c>. The name in the <c>Host</c> header also
    /// counts as the target's host, because a probe of an IP address names its site there.</summary>
    private static bool IsInDomainOf(Uri target, HttpRequestMessage request)
    {
        return IsIn(target.IdnHost) || (request.Headers.Host is { } site && IsIn(site.Split(':')[0]));

        bool IsIn(string domain) =>
            $".{request.RequestUri!.IdnHost}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);
    }

    private async ValueTask<bool> JudgeAsync(HttpResponseMessage answer, Uri url, CancellationToken cancel)
    {
        var started = probe.Now;
        var hasPatterns = options.UnwantedBodies.Count + options.WantedBodies.Count > 0;
        var body = await ReadAsync(answer, hasPatterns, cancel);
        _transferSeconds = probe.SecondsSince(started);
        var status = (int)answer.StatusCode;
        var isValid = options.ValidStatusCodes.Count == 0
            ? answer.IsSuccessStatusCode : options.ValidStatusCodes.Contains(status);
        if (!isValid && _redirects == RedirectsMax)
            return probe.Fail($"unexpected HTTP status {status} after the limit of {RedirectsMax} redirects");
        if (!isValid) return probe.Fail($"unexpected HTTP status {status}");
        if (body is null) return probe.Fail("the response body is too large");
        if (!probe.PassesPatterns(ProblemOf(answer, body))) return false;
        var version = $"HTTP/{answer.Version.Major}.{answer.Version.Minor}";
        if (options.ValidVersions.Count > 0 && !options.ValidVersions.Contains(version))
            return probe.Fail($"unexpected HTTP version {version}");
        var isSecure = url.Scheme == Uri.UriSchemeHttps;
        if (isSecure && options.FailsIfTls) return probe.Fail("the connection used TLS");
        return isSecure || !options.FailsIfNotTls || probe.Fail("the connection did not use TLS");
    }

    /// <returns>The body, which is empty unless <paramref name="isKept"/> is true. Null if the body is too
    /// long.</returns>
    private async ValueTask<byte[]?> ReadAsync(HttpResponseMessage answer, bool isKept, CancellationToken cancel)
    {
        var limit = options.BodySizeLimit.Bytes > 0 ? options.BodySizeLimit.Bytes
            : isKept ? BodyBytesMax : long.MaxValue;
        await using var stream = await answer.Content.ReadAsStreamAsync(cancel);
        using var kept = new MemoryStream();
        var buffer = new byte[16 * 1024];
        for (int read; (read = await stream.ReadAsync(buffer, cancel)) > 0;)
        {
            _bodyLength += read;
            if (_bodyLength > limit) return null;
            if (isKept) kept.Write(buffer, 0, read);
        }

        return kept.ToArray();
    }

    private string ProblemOf(HttpResponseMessage answer, byte[] body)
    {
        foreach (var match in options.UnwantedHeaders)
            if (ProblemOf(answer, match, isWanted: false) is { Length: > 0 } problem) return problem;
        foreach (var match in options.WantedHeaders)
            if (ProblemOf(answer, match, isWanted: true) is { Length: > 0 } problem) return problem;
        foreach (var pattern in options.UnwantedBodies)
            if (GoRegex.Compile(pattern).IsMatch(body)) return $"the body matches {pattern}";
        foreach (var pattern in options.WantedBodies)
            if (!GoRegex.Compile(pattern).IsMatch(body)) return $"the body does not match {pattern}";
        return "";
    }

    private static string ProblemOf(HttpResponseMessage answer, HeaderMatch match, bool isWanted)
    {
        var values = answer.Headers.Concat(answer.Content.Headers)
            .Where(header => header.Key.Equals(match.Header, StringComparison.OrdinalIgnoreCase))
            .SelectMany(header => header.Value).ToList();
        if (values.Count == 0) return match.AllowsMissing ? "" : $"header {match.Header} is missing";
        var isMatch = values.Any(GoRegex.Compile(match.Pattern).IsMatch);
        return isMatch == isWanted ? ""
            : $"header {match.Header} {(isWanted ? "does not match" : "matches")} {match.Pattern}";
    }

    private void AddTo(FamilyPage page, HttpResponseMessage? answer, Uri url, ProbeConnections connections)
    {
        page.Add(Duration, _resolveSeconds + connections.ResolveSeconds, ("phase", "resolve"));
        page.Add(Duration, connections.ConnectSeconds, ("phase", "connect"));
        page.Add(Duration, connections.TlsSeconds, ("phase", "tls"));
        page.Add(Duration, connections.ProcessingSeconds, ("phase", "processing"));
        page.Add(Duration, _transferSeconds, ("phase", "transfer"));
        page.Add(StatusCode, answer is null ? 0 : (int)answer.StatusCode);
        page.Add(ContentLength, answer is null ? 0 : answer.Content.Headers.ContentLength ?? -1);
        page.Add(BodyLength, _bodyLength);
        page.Add(Redirects, _redirects);
        page.Add(HasTls, answer is not null && url.Scheme == Uri.UriSchemeHttps ? 1 : 0);
        page.Add(HttpVersion, answer is null ? 0 : answer.Version.Major + answer.Version.Minor / 10.0);
        if (answer?.Content.Headers.LastModified is { } modified) page.Add(LastModified, modified.ToUnixTimeSeconds());
        _tls.AddTo(probe);
    }
}
