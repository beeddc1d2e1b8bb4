using System.Net.Http.Headers;
using System.Text;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Supplies the <c>Authorization</c> header of requests.</summary>
internal abstract class Credentials : IDisposable
{
    /// <summary>Adds the header to a request that is otherwise complete.</summary>
    /// <exception cref="HttpRequestException">The credentials could not be obtained.</exception>
    public abstract ValueTask AddToAsync(HttpRequestMessage request, CancellationToken cancel);

    /// <summary>Called when the server responded with 401 or 403, so that cached credentials can be
    /// discarded.</summary>
    public virtual void Refused()
    {
    }

    /// <summary>Creates the credentials that the options configure; null if there are none.</summary>
    public static Credentials? From(HttpClientOptions options, TimeProvider time)
    {
        if (options.BasicAuth is { } basic) return new BasicCredentials(basic);
        if (options.OAuth2 is { } oauth2) return new OAuth2Credentials(oauth2, time);
        if (options.SigV4 is { } aws) return new AwsCredentials(aws, Environment.GetEnvironmentVariable, time);
        if (options.AzureAd is { } azure) return azure.ToOAuth2(options.Proxy) is { } application
            ? new OAuth2Credentials(application, time)
            : new AzureIdentityCredentials(azure, Environment.GetEnvironmentVariable, time);
        if (options.Authorization is { } any)
            return new SchemeCredentials(any.Type, new("credentials_file", any.Credentials, any.CredentialsFile));
        if (options.BearerToken is { IsEmpty: false } || options.BearerTokenFile.Length > 0)
        {
            var token = new SecretFile("bearer_token_file", options.BearerToken, options.BearerTokenFile);
            return new SchemeCredentials("Bearer", token);
        }

        return null;
    }

    public static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing)
    {
    }
}

internal sealed class BasicCredentials(BasicAuthOptions options) : Credentials
{
    private readonly SecretFile _user = new("username_file", new(options.Username), options.UsernameFile);
    private readonly SecretFile _password = new("password_file", options.Password, options.PasswordFile);

    public override async ValueTask AddToAsync(HttpRequestMessage request, CancellationToken cancel) =>
        request.Headers.Authorization = Basic(await _user.ReadAsync(cancel), await _password.ReadAsync(cancel));
}

internal sealed class SchemeCredentials(string scheme, SecretFile secret) : Credentials
{
    private const string Header = "Authorization";

    private readonly string _scheme = string.IsNullOrWhiteSpace(scheme) ? "Bearer" : scheme.Trim();

    public override async ValueTask AddToAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var value = HeaderValues.Trim(Header, $"{_scheme} {await secret.ReadAsync(cancel)}");
        // Added without validation, because the runtime throws if a scheme is not a single word.
        request.Headers.Remove(Header);
        request.Headers.TryAddWithoutValidation(Header, value);
    }
}
