using System.Net.Http.Headers;
using System.Text.Json;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Credentials that are bearer tokens from a token server, cached until shortly before they expire.</summary>
internal abstract class TokenCredentials : Credentials
{
    /// <summary>A token is renewed this long before it expires, so that it does not expire in transit.</summary>
    public static readonly TimeSpan ExpiryMargin = TimeSpan.FromSeconds(10);

    private const int AnswerBytesMax = 1 << 20;

    private readonly string _name;
    private readonly ExpiringValue<AuthenticationHeaderValue> _header;

    /// <param name="name">The name of the configuration block, for error messages.</param>
    /// <param name="http">The client that requests tokens. It is disposed with this object.</param>
    protected TokenCredentials(string name, HttpClient http, TimeProvider time)
    {
        _name = name;
        Http = http;
        Http.MaxResponseContentBufferSize = AnswerBytesMax;
        _header = new ExpiringValue<AuthenticationHeaderValue>(FetchAsync, time);
    }

    protected HttpClient Http { get; }

    /// <summary>How long before its expiry a token is renewed.</summary>
    protected TimeSpan Margin { get; init; } = ExpiryMargin;

    public override async ValueTask AddToAsync(HttpRequestMessage request, CancellationToken cancel) =>
        request.Headers.Authorization = await _header.GetAsync(cancel);

    public override void Refused() => _header.Forget();

    /// <exception cref="CredentialException">No token could be obtained.</exception>
    protected abstract Task<Expiring<AuthenticationHeaderValue>> FetchAsync(CancellationToken cancel);

    protected override void Dispose(bool disposing)
    {
        Http.Dispose();
        _header.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Parses the response of a token server.</summary>
    /// <exception cref="CredentialException">The response contains no token.</exception>
    protected async Task<Expiring<AuthenticationHeaderValue>> ReadAsync(
        HttpResponseMessage answer, CancellationToken cancel)
    {
        if (!answer.IsSuccessStatusCode)
        {
            throw new CredentialException(
                $"{_name}: the token server returned {(int)answer.StatusCode}{RedirectText.Of(answer)}");
        }

        var body = await answer.Content.ReadAsByteArrayAsync(cancel);
        return Parse(body)
            // The text may hold the token, so the error does not quote it.
            ?? throw new CredentialException($"{_name}: the token server sent no JSON object with an access_token");
    }

    private Expiring<AuthenticationHeaderValue>? Parse(byte[] body)
    {
        try
        {
            using var json = JsonDocument.Parse(body);
            var fields = json.RootElement;
            if (fields.ValueKind != JsonValueKind.Object
                || !fields.TryGetProperty("access_token", out var text) || text.ValueKind != JsonValueKind.String
                || text.GetString() is not { Length: > 0 } token
                || token.AsSpan().ContainsAny('\r', '\n', '\0')) return null; // not valid in a header
            // A token without a lifetime is kept until the server rejects it, as in Go's client.
            var seconds = fields.TryGetProperty("expires_in", out var lifetime) ? SecondsOf(lifetime) : 0;
            var lasts = seconds > 0 ? TimeSpan.FromSeconds(seconds) - Margin : TimeSpan.MaxValue;
            return new(new AuthenticationHeaderValue("Bearer", token), lasts);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static double SecondsOf(JsonElement lifetime) => lifetime.ValueKind switch
    {
        JsonValueKind.Number when lifetime.TryGetInt32(out var number) => number,
        JsonValueKind.String when int.TryParse(lifetime.GetString(), out var number) => number,
        _ => 0,
    };
}
