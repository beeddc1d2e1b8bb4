using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>The type of the <c>auth</c> argument of an OpenTelemetry client or listener.</summary>
[TypeName("otelcol.Handler")]
public interface IAuthenticationHandler
{
    /// <summary>The credentials that a client sends. Null if only listeners can use this handler.</summary>
    ClientAuthentication? Client { get; }

    /// <summary>The credentials that a listener requires. Null if only clients can use this handler.</summary>
    ServerAuthentication? Server { get; }
}

/// <summary>The credentials that a client sends: one authentication method, or a set of headers.</summary>
public sealed record ClientAuthentication
{
    public BasicAuthOptions? Basic { get; init; }

    public AuthorizationOptions? Authorization { get; init; }

    public OAuth2Options? OAuth2 { get; init; }

    public IReadOnlyDictionary<string, IReadOnlyList<Secret>> Headers { get; init; } =
        new Dictionary<string, IReadOnlyList<Secret>>();

    public HttpClientOptions AddTo(HttpClientOptions http) => http with
    {
        BasicAuth = Basic,
        Authorization = Authorization,
        OAuth2 = OAuth2,
        HttpHeaders = new Dictionary<string, IReadOnlyList<Secret>>(
            http.HttpHeaders.Where(header => !Headers.ContainsKey(header.Key)).Concat(Headers)),
    };

    /// <summary>The actions of <c>otelcol.auth.headers</c>. Their result depends on the client's own headers.</summary>
    internal IReadOnlyList<HeaderHandlerOptions> Actions { get; init; } = [];

    /// <param name="own">The headers of the client.</param>
    internal HttpClientOptions AddTo(HttpClientOptions http, IReadOnlyDictionary<string, string> own) =>
        (Actions.Count == 0 ? this : this with { Headers = Apply(Actions, own).Set }).AddTo(http);

    /// <summary>The headers of a client that no action has replaced or deleted.</summary>
    internal IReadOnlyDictionary<string, string> LeftOf(IReadOnlyDictionary<string, string> own) =>
        Apply(Actions, own).Left;

    /// <summary>The names of the headers that get the value which is forwarded from the received request.</summary>
    internal IReadOnlyList<string> PassedTo(IReadOnlyDictionary<string, string> own) => [.. Apply(Actions, own).Passed];

    internal static HeaderPlan Apply(
        IReadOnlyList<HeaderHandlerOptions> actions, IEnumerable<KeyValuePair<string, string>> own)
    {
        var passed = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var left = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var set = new Dictionary<string, IReadOnlyList<Secret>>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in own) left.TryAdd(name, value);
        foreach (var header in actions)
        {
            var isThere = left.ContainsKey(header.Key) || set.ContainsKey(header.Key) || passed.Contains(header.Key);
            if (header.Action == (isThere ? HeaderAction.Insert : HeaderAction.Update)) continue;
            set.Remove(header.Key);
            if (header.Passed is not null)
            {
                passed.Add(header.Key); // the client's own header stays, for requests without the value
                continue;
            }

            left.Remove(header.Key);
            passed.Remove(header.Key);
            if (header.Action != HeaderAction.Delete) set[header.Key] = [header.Value!];
        }

        return new HeaderPlan(left, set, passed);
    }
}

/// <summary>The headers of a client after the actions of <c>otelcol.auth.headers</c>.</summary>
/// <param name="Left">The client's own headers that are kept.</param>
/// <param name="Set">The headers that get a fixed value from the handler.</param>
/// <param name="Passed">The headers that get a value from the received request.</param>
internal sealed record HeaderPlan(
    Dictionary<string, string> Left, Dictionary<string, IReadOnlyList<Secret>> Set, HashSet<string> Passed);

/// <summary>The credentials that a listener requires: a user with a password, or a token.</summary>
public sealed record ServerAuthentication(string Username, Secret Password, Secret Token)
{
    /// <summary>The header that carries the token.</summary>
    public string Header { get; init; } = "Authorization";

    /// <summary>The word before the token; "" for none.</summary>
    public string Scheme { get; init; } = "Bearer";
}

/// <summary>Exports of an <c>otelcol.auth</c> component.</summary>
public sealed record AuthenticationExports
{
    /// <summary>The value for the <c>auth</c> argument of another component.</summary>
    [Export("handler")]
    public required IAuthenticationHandler Handler { get; init; }
}

internal sealed record AuthenticationHandler(ClientAuthentication? Client, ServerAuthentication? Server)
    : IAuthenticationHandler;
