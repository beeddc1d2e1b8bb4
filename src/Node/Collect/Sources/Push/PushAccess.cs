using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Checks the credentials of requests to a push source.</summary>
internal sealed class PushAccess
{
    private readonly HttpBasicOptions? _basic;
    private readonly byte[]? _token;

    /// <param name="auth">The accepted credentials, or null to allow everyone.</param>
    /// <exception cref="IOException">The token file is unreadable or empty.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission to read the token file is denied.</exception>
    public PushAccess(ApiAuthOptions? auth)
    {
        _basic = auth?.Basic;
        if (auth?.BearerTokenFile is { Length: > 0 } file)
        {
            var token = File.ReadAllText(file).Trim();
            if (token.Length == 0) throw new IOException($"{file} contains no token");
            _token = RequestCredentials.HashOf(token);
        }
        else if (auth is { BearerToken.IsEmpty: false }) _token = RequestCredentials.HashOf(auth.BearerToken.Reveal());
    }

    /// <summary>The value of the <c>WWW-Authenticate</c> response header.</summary>
    public string Challenge => _token is null ? "Basic realm=\"weir\"" : "Bearer realm=\"weir\"";

    public bool Lets(HttpRequest request)
    {
        if (_basic is null && _token is null) return true;
        var isToken = _token is not null && RequestCredentials.TokenOf(request) is { } given
            && CryptographicOperations.FixedTimeEquals(given, _token);
        return isToken || (_basic is not null && RequestCredentials.IsPassword(request, _basic));
    }
}
