using System.Runtime.CompilerServices;

namespace Weir.Protocol.Otlp;

/// <summary>The headers and the user of a request that a receiver got. It contains no secrets, and is shared by all
/// batches that are made from the request.</summary>
/// <param name="headers">The request headers, with case-insensitive names.</param>
/// <param name="username">The authenticated user. Empty if the receiver does not authenticate.</param>
internal sealed class RequestMetadata(IReadOnlyDictionary<string, string> headers, string username)
{
    private static readonly string[] SecretWords =
        ["auth", "cookie", "token", "secret", "passw", "credential", "session", "signature", "jwt", "apikey"];

    private StrongBox<string?> _refusal = new(); // holds Refusal, and is shared with the copies that Keep makes

    public IReadOnlyDictionary<string, string> Headers => headers;

    public string Username => username;

    /// <summary>Why a component rejected the request, which is reported to the sender. Null if all components accepted
    /// it.</summary>
    public string? Refusal => _refusal.Value;

    /// <summary>Whether the name of a header says that it may carry a secret.</summary>
    public static bool IsSecret(string header)
    {
        foreach (var word in SecretWords)
            if (header.Contains(word, StringComparison.OrdinalIgnoreCase)) return true;
        return header.EndsWith("key", StringComparison.OrdinalIgnoreCase);
    }

    public void Refuse(string why) => _refusal.Value ??= why;

    /// <summary>Returns a copy that has only the named headers.</summary>
    public RequestMetadata Keep(IReadOnlyList<string> names)
    {
        var kept = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var name in names)
            if (headers.TryGetValue(name, out var value)) kept[name] = value;
        return new RequestMetadata(kept, username) { _refusal = _refusal };
    }
}
