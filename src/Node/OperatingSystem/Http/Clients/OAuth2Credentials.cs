using System.Net;
using System.Net.Http.Headers;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Gets tokens with the OAuth 2.0 client credentials grant.</summary>
internal sealed class OAuth2Credentials : TokenCredentials
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly OAuth2Options _options;
    private readonly TimeProvider _time;
    private readonly SecretFile _id;
    private readonly SecretFile _secret;
    private bool _inForm;

    public OAuth2Credentials(OAuth2Options options, TimeProvider time)
        : base("oauth2", HttpClients.Create(
            new HttpClientOptions { Tls = options.Tls, Proxy = options.Proxy }, time), time)
    {
        _options = options;
        _time = time;
        if (options.ExpiryBuffer > TimeSpan.Zero) Margin = options.ExpiryBuffer;
        _id = new SecretFile("client_id_file", new(options.ClientId), options.ClientIdFile);
        _secret = new SecretFile("client_secret_file", options.ClientSecret, options.ClientSecretFile);
    }

    protected override async Task<Expiring<AuthenticationHeaderValue>> FetchAsync(CancellationToken cancel)
    {
        var longest = _options.Timeout > TimeSpan.Zero ? _options.Timeout : RequestTimeout;
        using var timeout = new CancellationTokenSource(longest, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            return await NegotiateAsync(either.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new CredentialException($"oauth2: no token within {longest.TotalSeconds} s");
        }
        catch (HttpRequestException fault) when (fault is not CredentialException)
        {
            throw new CredentialException($"oauth2: {FailureText.Of(fault)}");
        }
    }

    /// <summary>Requests a token with the client's id and secret in the <c>Authorization</c> header, and if the
    /// response has no token, with both in the form body. Some servers accept only the form, and their status for the
    /// header varies. Like Go's client, this keeps using the form once it has worked.</summary>
    private async Task<Expiring<AuthenticationHeaderValue>> NegotiateAsync(CancellationToken cancel)
    {
        using var answer = await AskAsync(_inForm, cancel);
        try
        {
            return await ReadAsync(answer, cancel);
        }
        catch (CredentialException) when (!_inForm)
        {
            using var second = await AskAsync(inForm: true, cancel);
            var token = await ReadAsync(second, cancel);
            _inForm = true;
            return token;
        }
    }

    private async Task<HttpResponseMessage> AskAsync(bool inForm, CancellationToken cancel)
    {
        var (id, secret) = (await _id.ReadAsync(cancel), await _secret.ReadAsync(cancel));
        var form = new Dictionary<string, string>(_options.EndpointParameters);
        form.TryAdd("grant_type", "client_credentials");
        if (_options.Scopes.Count > 0) form["scope"] = string.Join(' ', _options.Scopes);
        if (inForm) (form["client_id"], form["client_secret"]) = (id, secret);
        using var request = new HttpRequestMessage(HttpMethod.Post, HttpAddress.Parse(_options.TokenUrl))
        {
            Content = new FormUrlEncodedContent(
                form.Concat(_options.RepeatedParameters.Where(pair => !form.ContainsKey(pair.Key)))),
        };
        var (user, password) = (WebUtility.UrlEncode(id), WebUtility.UrlEncode(secret));
        if (!inForm) request.Headers.Authorization = Basic(user, password);
        return await Http.SendAsync(request, cancel);
    }
}
