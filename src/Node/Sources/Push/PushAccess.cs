using System.Security.Cryptography;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.Sources.Push;

/// <summary>Who may push to a <c>loki.source.api</c>.</summary>
internal sealed class PushAccess
{
    private readonly HttpBasicOptions? _basic;
    private readonly byte[]? _token;

    /// <param name="auth">Null: everybody.</param>
    /// <exception cref="IOException">The token's file cannot be read, or holds none.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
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

    /// <summary>What is asked for, as a header of the answer says it.</summary>
    public string Challenge => _token is null ? "Basic realm=\"weir\"" : "Bearer realm=\"weir\"";

    public bool Lets(HttpRequest request)
    {
        if (_basic is null && _token is null) return true;
        var isToken = _token is not null && RequestCredentials.TokenOf(request) is { } given
            && CryptographicOperations.FixedTimeEquals(given, _token);
        return isToken || (_basic is not null && RequestCredentials.IsPassword(request, _basic));
    }
}
