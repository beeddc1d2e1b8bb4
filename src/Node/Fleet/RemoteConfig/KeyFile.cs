using System.Security.Cryptography;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>Reads the ECDSA keys for signing and verifying configurations, in PEM format.</summary>
internal static class KeyFile
{
    private const string PublicLabel = "PUBLIC KEY";

    /// <summary>Returns why a public key file is unusable, or null if it is usable.</summary>
    public static string? ProblemOf(string path)
    {
        try
        {
            ReadPublic(path);
            return null;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return unusable.Message;
        }
    }

    /// <returns>All public keys in the file. During a key rotation, both the old and the new key are valid.</returns>
    /// <exception cref="IOException">The file cannot be read, or has no valid public key.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
    public static IReadOnlyList<ECDsa> ReadPublic(string path)
    {
        var keys = new List<ECDsa>();
        var rest = File.ReadAllText(path).AsSpan();
        while (PemEncoding.TryFind(rest, out var found))
        {
            if (rest[found.Label] is not PublicLabel) throw Unusable(path, $"it contains a {rest[found.Label]}");
            keys.Add(Import(path, rest[found.Location]));
            rest = rest[found.Location.End..];
        }

        return keys.Count > 0 ? keys : throw Unusable(path, "no key was found");
    }

    /// <exception cref="IOException">The file cannot be read, or has no private key.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
    public static ECDsa ReadPrivate(string path)
    {
        var text = File.ReadAllText(path);
        if (text.Contains(PublicLabel, StringComparison.Ordinal))
            throw new IOException($"{path} contains a public key: signing requires the private key");
        return Import(path, text);
    }

    private static ECDsa Import(string path, ReadOnlySpan<char> pem)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception unusable) when (unusable is ArgumentException or CryptographicException)
        {
            key.Dispose();
            throw Unusable(path, "it contains a different type of key");
        }
    }

    private static IOException Unusable(string path, string reason) => new(
        $"{path} has no ECDSA key: {reason}; create a private key with `openssl ecparam -name prime256v1 -genkey "
        + "-noout`, and its public key with `openssl ec -pubout`");
}
