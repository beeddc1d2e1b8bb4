using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>Who may log in, and how.</summary>
/// <param name="Secret">The password, or the token.</param>
internal sealed record SaslAccount(string Mechanism, string User, string Secret);

/// <summary>A broker's side of the login on one connection: PLAIN (RFC 4616), SCRAM (5802), OAUTHBEARER (7628).
/// </summary>
internal sealed class SaslLogin(SaslAccount account)
{
    private const byte Handshake = 17;
    private const byte Authenticate = 36;
    private const byte UnsupportedMechanism = 33;
    private const byte AuthenticationFailed = 58;
    private const int Iterations = 4096;

    private readonly byte[] _salt = RandomNumberGenerator.GetBytes(16);

    /// <summary>The first two messages of SCRAM.</summary>
    private string? _said;

    public bool IsDone { get; private set; }

    /// <summary>Adds the two requests of a login to a list of versions.</summary>
    public static byte[] AddVersions(byte[] answer) => answer[5] != 0 ? answer :
    [
        .. answer[..9], (byte)(answer[9] + 2), 0, Handshake, 0, 0, 0, 1, 0, Authenticate, 0, 0, 0, 0, .. answer[10..],
    ];

    public static byte[] WithSize(byte[] bytes)
    {
        byte[] sized = [0, 0, 0, 0, .. bytes];
        BinaryPrimitives.WriteInt32BigEndian(sized, bytes.Length);
        return sized;
    }

    /// <returns>Null: the request is none of a login.</returns>
    public byte[]? Answer(short kind, byte[] request)
    {
        var id = request[4..8];
        var body = request[(10 + BinaryPrimitives.ReadInt16BigEndian(request.AsSpan(8)))..];
        if (kind == Handshake)
        {
            var isKnown = Encoding.UTF8.GetString(body[2..]) == account.Mechanism;
            var name = Encoding.UTF8.GetBytes(account.Mechanism);
            return [.. id, 0, isKnown ? (byte)0 : UnsupportedMechanism, 0, 0, 0, 1, 0, (byte)name.Length, .. name];
        }

        if (kind != Authenticate) return null;
        return Reply(Encoding.UTF8.GetString(body[4..])) is { } reply
            ? [.. id, 0, 0, 0, 0, .. WithSize(Encoding.UTF8.GetBytes(reply))]
            : [.. id, 0, AuthenticationFailed, 0, 7, .. "refused"u8, 0, 0, 0, 0];
    }

    /// <returns>Null: refused.</returns>
    private string? Reply(string text)
    {
        if (account.Mechanism.StartsWith("SCRAM", StringComparison.Ordinal))
            return _said is null ? Challenge(text) : Verify(text);
        IsDone = account.Mechanism == "PLAIN" ? text == $"\0{account.User}\0{account.Secret}"
            : text.Split('\u0001').Contains($"auth=Bearer {account.Secret}");
        return IsDone ? "" : null;
    }

    private string? Challenge(string first)
    {
        if (first.Split(',') is not ["n", "", var user, var nonce] || user != $"n={account.User}") return null;
        var challenge = $"{nonce}door,s={Convert.ToBase64String(_salt)},i={Iterations}";
        _said = $"{user},{nonce},{challenge}";
        return challenge;
    }

    private string? Verify(string last)
    {
        var hash = new HashAlgorithmName($"SHA{account.Mechanism[^3..]}");
        byte[] Sign(byte[] key, string text) =>
            CryptographicOperations.HmacData(hash, key, Encoding.UTF8.GetBytes(text));
        var salted = Rfc2898DeriveBytes.Pbkdf2(account.Secret, _salt, Iterations, hash, Sign([], "").Length);
        var parts = last.Split(",p=");
        var (key, said) = (Sign(salted, "Client Key"), $"{_said},{parts[0]}");
        var proof = key.Zip(Sign(CryptographicOperations.HashData(hash, key), said), (a, b) => (byte)(a ^ b));
        IsDone = Convert.FromBase64String(parts[1]).SequenceEqual(proof);
        return IsDone ? $"v={Convert.ToBase64String(Sign(Sign(salted, "Server Key"), said))}" : null;
    }
}
