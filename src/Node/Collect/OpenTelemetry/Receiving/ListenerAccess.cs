using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>Authenticates the requests to a listener with the handler that its <c>auth</c> argument names.</summary>
internal sealed class ListenerAccess
{
    private readonly ServerAuthentication? _server;
    private readonly HttpBasicOptions? _basic;
    private readonly byte[] _token = [];

    /// <param name="handler">Null allows all requests.</param>
    /// <exception cref="IOException">The handler is only for clients, or has an empty token.</exception>
    public ListenerAccess(IAuthenticationHandler? handler)
    {
        if (handler is null) return;
        _server = handler.Server ?? throw new IOException(
            "auth refers to a client-only handler: use otelcol.auth.basic or otelcol.auth.bearer");
        if (_server.Username.Length > 0)
            _basic = new HttpBasicOptions { Username = _server.Username, Password = _server.Password };
        else if (_server.Token.IsEmpty)
            throw new IOException("auth refers to a handler with an empty token: set its token");
        else _token = RequestCredentials.HashOf(_server.Token.Reveal());
    }

    /// <summary>The value of the <c>WWW-Authenticate</c> response header.</summary>
    public string Challenge => _basic is null ? "Bearer realm=\"weir\"" : "Basic realm=\"weir\"";

    /// <summary>The user name of every authenticated request, or "" without basic authentication.</summary>
    public string Username => _server?.Username ?? "";

    /// <summary>Whether the header with this name carries the credentials.</summary>
    public bool IsToken(string header) => header.Equals(_server?.Header, StringComparison.OrdinalIgnoreCase);

    public bool Lets(HttpRequest request)
    {
        if (_server is null) return true;
        if (_basic is not null) return RequestCredentials.IsPassword(request, _basic);

        var given = request.Headers[_server.Header].ToString();
        var before = _server.Scheme.Length > 0 ? $"{_server.Scheme} " : "";
        return given.StartsWith(before, StringComparison.OrdinalIgnoreCase)
            && CryptographicOperations.FixedTimeEquals(
                RequestCredentials.HashOf(given[before.Length..].Trim()), _token);
    }
}
