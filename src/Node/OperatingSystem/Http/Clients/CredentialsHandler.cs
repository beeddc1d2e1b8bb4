using System.Net;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Adds the credentials and the configured headers to a request, unless a redirect has led it away from the
/// configured server.</summary>
internal sealed class CredentialsHandler(Credentials? credentials, HttpClientOptions options, HttpMessageHandler inner)
    : DelegatingHandler(inner)
{
    /// <summary>Whether a configured <c>Host</c> header is removed from HTTPS requests, before they are signed.
    /// </summary>
    public bool OmitsHostOverTls { get; init; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        foreach (var (name, _) in options.HttpHeaders) request.Headers.Remove(name);
        foreach (var (name, _) in options.HttpHeaderFiles) request.Headers.Remove(name);
        request.Headers.Remove(AwsSignature.TokenHeader);
        if (OmitsHostOverTls && request.RequestUri!.Scheme == Uri.UriSchemeHttps) request.Headers.Remove("Host");
        if (RedirectHandler.LeftOrigin(request)) return await base.SendAsync(request, cancel);
        if (credentials is not null) await credentials.AddToAsync(request, cancel);
        foreach (var (name, values) in options.HttpHeaders)
            if (values.Count > 0) request.Headers.TryAddWithoutValidation(name, values.Select(value => value.Reveal()));
        foreach (var (name, paths) in options.HttpHeaderFiles)
        {
            foreach (var path in paths)
            {
                var value = await new SecretFile($"the header {name}", inline: null, path).ReadAsync(cancel);
                request.Headers.TryAddWithoutValidation(name, value);
            }
        }

        HeaderValues.Trim(request.Headers);

        var response = await base.SendAsync(request, cancel);
        if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden) credentials?.Refused();
        return response;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) credentials?.Dispose();
        base.Dispose(disposing);
    }
}
